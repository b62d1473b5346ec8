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
// a teacher's maps needs all their cells. An update trains it if the old job did, since the student would else forget that size.
func (r *Recipe) halves(epochs float64) bool {
	w, p := r.request, r.request.Pictures
	unwanted := w.Best.Model == job.BestStudent || w.Overrides.Sets("student.half_every", "student.integer", "student.architecture", "evaluate.quick_student", "loss")
	if unwanted || !r.quickens() || p.Matters.Any(matters.Edges) || w.learnsPatches(r.rung) || r.rung.trained()%2 != 0 {
		return false
	} else if w.Previous != nil {
		return w.Previous.Job != nil && w.Previous.Job.Student.HalfEvery > 0
	}
	return w.classifies() && epochs*float64(p.Train/r.plan.batch()) >= threshold.HalvingSteps
}

// writeHalfSteps gives the job steps at half the size, and as many more epochs as these save time. The rung stays, so that the time does not go into pixels.
func (r *Recipe) writeHalfSteps(seconds float64) {
	half := r.rung
	half.size, half.trainSize = half.size/2, half.trainSize/2
	r.cost.step = r.step(r.plan, r.measured*(halfEvery-1+half.work()/r.rung.work())/halfEvery)
	r.file.set("student.half_every", halfEvery, "one step in so many sees half the size, which trains the quick student")
	r.writeEpochs(seconds, r.cost.step, 0)
}
