package recipe

import (
	"cmp"

	"pupil/coordinator/job"
)

// hurried reports whether the deadline is so near that checkpoints and baselines would cost accuracy.
func (w Requirements) hurried() bool { return w.Left != nil && w.Minutes < 5 }

// baselines is the job's evaluate.baselines. A teacher is always worth comparing with.
func (w Requirements) baselines() bool { return !w.hurried() || w.Teacher != nil }

// secondsToDeadline returns the time for the steps, after all else that a run does, if a step of the smallest plan takes so many seconds. A budget that
// is already spent still gives them a quarter, since a late student is better than an untrained one.
func (r *Recipe) secondsToDeadline(step float64) float64 {
	const (
		fixed   = 4    // seconds to start, save and fit classifiers, and as many again for the baselines
		forward = 0.5  // of a training step's time, for evaluating as many images
		usable  = 0.95 // of the time; the rest is for validation, and for the probe's error
	)
	w := r.request
	around := fixed + forward*w.inferenceSlowdown()*step*float64(w.method().evaluated(r))/float64(w.smallest().batch())
	if w.baselines() {
		around += fixed
	}
	return max(usable*(60*(w.Left()-w.Reserved-w.HeadMinutes())-around), 60*w.Minutes/4)
}

// evaluatedScenes counts each whole image as the crops that it holds. A dense student has no baselines, and sees its training images only for a calibration.
func (r *Recipe) evaluatedScenes() int {
	const calibrating = 200
	p := r.request.Pictures
	scale, aspect := float64(get[int](&r.file, "student.resize"))/float64(r.net.size), cmp.Or(p.Frame.Aspect, 1)
	return int(scale * scale * max(aspect, 1/aspect) * float64(p.Held+p.Spare+p.Validation+min(p.Train, calibrating)))
}

func (r *Recipe) evaluatedPooled() int {
	w, p := r.request, r.request.Pictures
	plan := job.Evaluate{Quick: true, Bank: w.bank()}.Plan(len(p.Classes))
	bank, sample := min(p.Train, plan.Student.Training), min(p.Held, plan.Untrained.Test)
	if w.Extractor() { // which has no classifier to fit, only neighbours to find
		bank = min(bank, 1000)
	}
	if w.Replaces && w.answers() { // both networks see only the held-out images, and the teacher takes twice as long
		return 3 * p.Held
	}
	images := bank + p.Held + p.Spare + p.Validation
	if w.baselines() && p.Held > 0 {
		images += bank + sample
	}
	if w.Refit != "" { // the finished student gets a novelty detector of its own
		images += bank + sample
	}
	return images + r.checkpoints()*min(w.validating(), plan.Untrained.Test)
}
