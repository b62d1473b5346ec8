package recipe

import (
	"math"

	"pupil/coordinator/job"
)

// This file holds what a job for faces chooses differently.
//
// The values come from trials of a MobileNetV3, for 4 epochs at 64 pixels with one seed. These are the shares of nine actors' faces whose nearest person
// was right (± 2 points):
//
//	batch 32     rate 0.004    71.9
//	batch 128    rate 0.008    68.7    68.2 with wire: int16
//	batch 256    rate 0.012    47.4    in only 100 steps
//
// Half these rates with Adam's usual betas cost 2 to 3 points, and gradient_rank 12 cost 7. A weight average gained nothing, and Muon broke down.
// Averaging the lanes' weights only every four steps lowered the cosine with the teacher's features from 0.64 to 0.60, in a PyTorch model.
// A teacher that saw each view, with mixup, was 4 points worse than stored features and took a quarter more time.

// faceSize is the input of the usual face networks. An aligned face fills it.
const faceSize = 112

// forFaces freezes no stages: what ImageNet teaches says little about who a face belongs to. Higher rates and larger batches were tuned only for the
// default student. Lanes stay large enough for batch norms.
func (w *brief) forFaces() {
	w.forImages()
	w.teacherSize, w.writeViews, w.laneSizes = faceTeacherSize, (*Recipe).writeFaceViews, []int{16, 32}
	w.teacherTerms, w.labelTerms = func(l *lossWriter) { l.signedFeatures() }, func(*lossWriter) {}
	if w.ladder = []rung{{architecture: "resnet10", width: 0.5, size: faceSize}}; w.Start == nil {
		return
	}
	w.ladder = startingFrom(w.Start, w.ladder...)
	if w.steady || w.Start.tried() {
		w.largestBatch = w.batchWithin(128)
	}
	if w.Start.tried() {
		w.rate = short(0.004 * math.Sqrt(max(1, float64(w.smallest.batch())/32)))
		w.leastSteps, w.criticalBatch, w.writeOptimizer = 200, 512, (*Recipe).writeFaceOptimizer
	}
}

// writeFaceOptimizer replaces some of the usual settings. A larger batch has fewer steps, so Adam must forget sooner, and the warm-up needs a larger
// share of them.
func (r *Recipe) writeFaceOptimizer() {
	r.writeUsualOptimizer()
	betas := [2]float64{0.9, 0.98}
	if r.plan.batch() > 64 {
		betas = [2]float64{0.8, 0.95}
		r.file.set("schedule.warmup", 0.2, "fraction of the steps in which the learning rate rises; long, since they are few")
	}
	r.file.set("optimizer.betas", betas, "a short memory suits few steps")
}

func faceTeacherSize(w brief) (int, string) {
	return w.Teacher.Size, "input size in pixels, at which the faces were aligned"
}

func (r *Recipe) writeFaceViews(view string) {
	r.writeFacePose(view)
	r.writeFaceLight(view)
}

// writeFacePose keeps the eyes, the nose and the mouth about as close to their places as a face finder puts them.
func (r *Recipe) writeFacePose(view string) {
	r.file.set(view+"flip", 0.5, "probability of a horizontal flip")
	r.file.set(view+"shift", 0.02, "slight shifts, which keep the alignment")
}

func (r *Recipe) writeFaceLight(view string) {
	r.file.set(view+"brightness", 0.3, "random changes of light")
	r.file.set(view+"contrast", 0.3, "")
	r.file.set(view+"saturation", 0.3, "")
}

// signedFeatures adds the mutual information on signed codes, and returns the prefix of its keys.
func (l *lossWriter) signedFeatures() string {
	path := l.term(job.TermPriorMutualInformation, "match the teacher's features")
	l.set(path+"signed", true, "each channel against its own negative, which loses nothing of the features")
	l.set(path+"start.kl", 1, "relative weight of the KL term that comes with it")
	return path
}
