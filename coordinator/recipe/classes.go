package recipe

import (
	"cmp"

	"pupil/coordinator/job"
)

// With many classes, the work around the steps no longer fits into the share of the time that Fit leaves for it.

// HeadMinutes is about how long the teacher's head takes to fit; 0 unless there are many classes.
func (w Requirements) HeadMinutes() float64 {
	const (
		sample = 20000  // labelled images that the fit uses at most, and unlabelled ones
		pass   = 1.3e-6 // seconds for an image and a class, with DINOv2's 384 features on a core of a Zen 5
	)
	classes, labelled := len(w.Pictures.Classes), w.Pictures.labelled()
	if !w.Head || classes <= job.ManyClasses {
		return 0
	}
	images := min(cmp.Or(w.Labelled, labelled), sample)
	if unlabelled := w.Pictures.Train - labelled; unlabelled > 0 {
		images = 3 * (images + min(unlabelled, sample)) // they take three passes
	}
	return pass * float64(images) * float64(classes) / 60
}

// bank is the job's evaluate.bank.
func (w brief) bank() int {
	if w.fineTuned {
		return 2000
	}
	return 0
}

// checkpoints is how many a job has.
func (r *Recipe) checkpoints() int {
	switch {
	case r.request.hurried():
		return 3
	case len(r.request.Pictures.Classes) > job.ManyClasses: // they are large, and slow to measure
		return 4
	case r.request.fineTuned: // its steps are so few that measuring each checkpoint would take a tenth of the time
		return 8
	}
	return 20
}

// evaluationMinutes is about how long the student is measured, at checkpoints and at the end, if a step of the smallest plan takes so many seconds; 0 unless
// there are many classes.
func (r *Recipe) evaluationMinutes(step float64) float64 {
	const (
		forward = 1.0 / 3 // of a step
		judged  = 1000    // images at each checkpoint
	)
	p, classes := r.request.Pictures, len(r.request.Pictures.Classes)
	if classes <= job.ManyClasses {
		return 0
	}
	plan := job.Evaluate{Quick: true, Bank: r.request.bank()}.Plan(classes)
	size := func(s job.Sample) int { return min(s.Training, p.Train) + min(s.Test, p.Held) }
	images := r.checkpoints()*min(judged, p.Held) + size(plan.Student)
	if plan.Covers(plan.Untrained, classes) {
		images += size(plan.Untrained)
	}
	return forward * step * float64(images) / float64(r.request.smallest.batch()) / 60
}
