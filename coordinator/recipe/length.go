package recipe

import (
	"fmt"
	"math"

	"pupil/coordinator/job"
)

// mostEpochs is the limit of the job's length, beyond which the student would learn its views by heart.
func (r *Recipe) mostEpochs() float64 {
	const uses = 25 // of a stored view
	w := r.request
	if p := w.Previous; p != nil && p.Length > 0 {
		return float64(p.Length) / float64(w.epoch())
	}
	if w.Start != nil && !r.rung.varied {
		return max(100, uses*float64(r.rung.views))
	}
	return 300
}

// Saturated reports whether the job ends early, because it has reached the limit of its length.
func (r *Recipe) Saturated() bool {
	const early = 0.7 // of the minutes
	w := r.request
	return w.Previous == nil && !w.Overrides.SetLength() && r.epochs >= r.mostEpochs() && r.minutes < early*r.allowed
}

// The student sees the teacher's views, and learns them by heart if they come back often (docs/loss.md).
const (
	leastViews = 10   // of each image
	uses       = 3    // of a view, at most
	dominant   = 0.75 // share of a step from which on the teacher leaves little for a faster student to gain
	patient    = 30   // epochs from which mixup gains more than the time that repeated views save
)

// writeEpochs gives the job as many epochs as fit into some seconds, and repeats the teacher's views where that saves time.
func (r *Recipe) writeEpochs(seconds, step, teacher float64) {
	most := r.mostEpochs()
	perEpoch := float64(max(1, r.request.Pictures.Train/r.plan.batch()))
	budget := seconds / perEpoch // seconds of a step, times epochs
	epochs := budget / step
	views := epochs // in which the teacher computes
	switch {
	case !r.request.live || epochs <= leastViews:
	case epochs >= patient && r.request.Start == nil && r.request.traits().Mixable:
		r.file.set("views.mix", 0.5, "blends pairs of images, so that a long run keeps giving the teacher new inputs")
	default:
		round := step * (teacher + uses*(1-teacher)) // of a view, with all its uses
		repeat := max(leastViews, math.Floor(min(budget/round, math.Ceil(most/uses))))
		if !r.request.cached(repeat) {
			break
		}
		views = repeat
		epochs = min(uses*views, views+(budget-views*step)/(step*(1-teacher)))
		r.file.set("views.repeat", int(views), "distinct teacher views per image; later epochs reuse its cached outputs, which is faster")
	}
	epochs = math.Min(most, epochs)
	if epochs >= 3 && r.request.Left == nil && r.request.Previous == nil {
		epochs = math.Floor(epochs)
	} else {
		epochs = math.Max(math.Floor(epochs*100)/100, 0.01)
	}
	r.epochs, r.minutes = epochs, (epochs*step-max(0, epochs-views)*step*teacher)*perEpoch/60
	why := fmt.Sprintf("passes over the images: about %.0f min at %.2g s per step", math.Ceil(r.minutes), step)
	r.file.set("epochs", epochs, why)
	r.spaceCheckpoints(int(epochs * perEpoch))
}

// cached reports whether the teacher's outputs for so many views of each image fit on the disk. What does not would be computed again.
func (w brief) cached(views float64) bool {
	values := w.Teacher.Features
	if w.comparesMaps() {
		const cells = 4 * 4 // of a map, at most
		values *= cells
	}
	return w.Cache == 0 || views*float64(w.Pictures.Train)*4*float64(values+w.Teacher.Outputs) <= float64(w.Cache)
}

// writeSteps gives the job as many steps of so many seconds as fit into a budget.
func (r *Recipe) writeSteps(budget, step float64) {
	w, batch := r.request, float64(r.plan.batch())
	steps := int(max(10, min(budget/step, r.mostEpochs()*float64(w.epoch())/batch)))
	r.epochs, r.minutes = math.Ceil(float64(steps)*batch/float64(w.Pictures.Train)), float64(steps)*step/60
	r.file.set("steps", steps, fmt.Sprintf("about %.0f min at %.2g s per step", math.Ceil(r.minutes), step))
	r.spaceCheckpoints(steps)
}

func (r *Recipe) spaceCheckpoints(steps int) {
	r.file.set("checkpoint.every", min(max(steps/r.checkpoints(), 50), 1000), "steps between checkpoints; --resume continues from the last one")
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
