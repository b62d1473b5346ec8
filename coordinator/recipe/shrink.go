package recipe

import (
	"pupil/coordinator/job"
	"pupil/internal/net/arch"
)

// This file holds what a job chooses differently for a student without batch norms: a network from ONNX, or the cut teacher.

// fromONNX keeps the size of the network's input. A cut network must repair all its layers, but another one can save time on its first stages.
func (w *brief) fromONNX() {
	if w.rate = foldedRate; !w.squashes { // scenes have their own sizes
		return
	}
	whole := rung{architecture: arch.ONNX, width: 1, size: w.Start.Size}
	if w.ladder = []rung{whole}; w.Start.Deep && !w.Replaces && !w.Budgeted {
		frozen := whole
		whole.epochs, frozen.freeze = 12, 3
		w.ladder = []rung{whole, frozen}
	}
}

// fromTeacher is for a student that was cut from its teacher, and is to take its place. Its features go on improving after its accuracy.
func (w *brief) fromTeacher() {
	w.smallest, w.rate, w.endsEarly, w.comparesMaps = w.smallestPlan(32), shrunkRate, false, false
	w.teacherTerms, w.writeOptimizer, w.writeRest = (*lossWriter).sameFeatures, (*Recipe).writeCutOptimizer, (*Recipe).writeReplacing
	if w.Faces {
		w.policy, w.writeViews = key{"views.policy", job.PolicyNested, "the student sees the teacher's view, with further changes"}, (*Recipe).writeHardFaces
	} else {
		w.teacherSize = nativeTeacherSize
	}
	if w.Teacher != nil && w.answers() { // both networks see only the held-out images, and the teacher takes twice as long
		w.evaluated = func(r *Recipe) (_, after int) { return 0, 3 * r.request.Pictures.Held }
	}
}

func (r *Recipe) writeReplacing() {
	r.file.set("student.replaces", true, "its features stay in the teacher's space, so that it can take the teacher's place")
	r.file.set("student.projection", false, "")
	r.writeNormalisation("teacher", r.request.Teacher, "the same as the student's")
}

// foldedRate is the learning rate for new labels. It is low, since no norm undoes what a step does to the scale of a layer.
const foldedRate = 0.0003

// The relative learning rates of cut networks, for the smallest plan. For a chip, 0.1 costs 7 points of accuracy, and 0.3 diverges.
const shrunkRate, chipRate = 0.03, 0.02

// writeCutOptimizer gives each tensor a rate of its own. Folding leaves layers whose scales differ fifty-fold, so no plain rate suits all networks.
func (r *Recipe) writeCutOptimizer() {
	f := &r.file
	f.set("optimizer.name", job.OptimizerMuon, "repairs the cut sooner than AdamW")
	f.set("optimizer.learning_rate", short(r.request.rate*r.rateFactor()), "the peak, between warm-up and decay")
	f.set("optimizer.relative", true, "that rate is relative to the scale of each layer's weights")
	f.set("optimizer.weight_decay", 0, "the weights are to stay near the pretrained ones")
	f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
}

// sameFeatures adds the terms that keep the student's features in the teacher's space.
//
// Signed codes and their KL term fix each channel's sign and offset. Mutual information also rewards confident codes, which would make normally distributed
// features 1.29 times as long as the teacher's. The student's temperature cancels that, and L2 holds the large values, whose codes are saturated.
// Together they leave the length within 1%.
func (l *lossWriter) sameFeatures() {
	mutual := l.signedFeatures()
	l.set(mutual+"student_temperature", 0.7, "keeps the features from growing longer than the teacher's")
	l2 := l.term(job.TermL2, "hold the large features, whose codes are saturated")
	l.set(l2+"features", job.FeaturesPooled, "")
	l.set(l2+"weight", 0.5, "")
	if l.live && l.Teacher.Outputs > 1 {
		l.predictions()
	}
}

// writeHardFaces gives both networks new backdrops, and degrades a few of the student's views, which must still give the teacher's features of the clean face.
// In short runs of MobileFaceNet, backdrops raised the cosine with the teacher from 0.859 to 0.868. Degrading cost 0.004 on clean faces, and gained 0.01 to
// 0.03 on poor ones. Backdrops for the student alone do great harm, because a teacher's features depend on a face's surroundings.
func (r *Recipe) writeHardFaces(view string) {
	f := &r.file
	r.writeFacePose(view)
	f.set("views.teacher.degrade.backdrop", 0.7, "share of the faces that get other surroundings")
	f.set("views.student.degrade", job.Degrade{Tiny: 0.03, Grey: 0.03, Dark: 0.03, Mask: 0.02}, "shares of poor photographs; more of them cost accuracy on good ones")
	r.writeFaceLight("views.student.")
}
