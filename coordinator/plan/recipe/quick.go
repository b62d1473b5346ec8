package recipe

import (
	"pupil/coordinator/plan/threshold"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/learn/cascade"
)

// This file decides whether a job has a quick student, and whether it trains that.

// quickens reports whether the run tries a quick student. A student that was chosen to meet --max-ms has none, since a hard image would then take longer.
func (r *Recipe) quickens() bool {
	w, p := r.request, r.request.Pictures
	suits := w.fineTuned && !w.imported && w.traits().Solvable && w.Supervised() && w.rounding() == 0 && w.MaxSize == 0 && w.MinRecall == ""
	return suits && r.rung.size >= cascade.LeastQuickSize && p.Held+p.Spare >= cascade.LeastQuickImages
}

// halfEvery is the student.half_every of a job that trains its quick student.
const halfEvery = 4

// halves reports whether a job with time for some epochs at the full size should train its quick student. Small details are lost at half the size, and a loss on
// a teacher's maps needs all their cells. Jobs with sites or unlabelled images have not been measured.
// An update trains it if the old job did, since the student would else forget that size.
func (r *Recipe) halves(epochs float64) bool {
	w, p := r.request, r.request.Pictures
	overridden := w.Overrides.Sets("student.half_every", "student.size", "student.integer", "student.architecture", "evaluate.quick_student", "loss")
	if overridden || w.Best.Model == job.BestStudent || !r.quickens() || p.Matters.Any(matters.Edges) ||
		w.learnsPatches(r.rung) || r.rung.trained()%2 != 0 {
		return false
	} else if w.Previous != nil {
		return w.Previous.Job != nil && w.Previous.Job.Student.HalfEvery > 0
	}
	return w.classifies() && p.allLabelled() && w.Sites == "" && epochs*float64(p.Train) >= threshold.HalvingImages
}

// writeHalfSteps gives the job steps at half the size, and as many more epochs as these save time. The rung stays, so that the time does not go into pixels.
// A student that has learned both sizes may need fewer than the rung's. That of an update keeps its input, which its users' programs expect.
func (r *Recipe) writeHalfSteps(seconds float64) {
	r.file.set("student.half_every", halfEvery, "one step in so many sees half the size, which trains the quick student")
	if w := r.request; w.Previous == nil && r.rung.trained() < r.rung.size && !w.Overrides.Sets("student.train_size") {
		r.file.set("student.choose_size", true, "the input has only train_size if the held-out images show that more pixels change nothing")
	}
	r.cost.step = r.step(r.plan, r.meanStep())
	r.writeEpochs(seconds, r.cost.step, 0)
}

// meanStep is the seconds of a step of the probe, as a mean over the job's steps of both sizes.
func (r *Recipe) meanStep() float64 {
	if r.file.index("student.half_every") < 0 {
		return r.measured
	}
	half := r.rung
	half.size, half.trainSize = half.size/2, half.trainSize/2
	return r.measured * (halfEvery - 1 + half.work()/r.rung.work()) / halfEvery
}
