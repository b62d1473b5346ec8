package recipe

import (
	"cmp"
	"time"

	"pupil/coordinator/internal/deadline"
	"pupil/coordinator/job"
)

// price is the seconds that a run takes for each phase.
type price struct {
	views   float64 // for the teacher's augmented views
	head    float64 // to fit the teacher's head
	step    float64 // for each step
	closing float64 // to save and evaluate the student, and to compare it with the teacher

	validation float64 // the part of closing that is spent between the steps
	overlap    float64 // the teacher's time that is not part of views, since it fills pauses of the steps
}

// price returns that of the present rung, if a step of the probe takes so many seconds.
func (r *Recipe) price(measured float64) price {
	const (
		fixed   = 4   // seconds to start, save and fit classifiers, and as many again for the baselines
		forward = 0.5 // of a training step's time, for evaluating as many pixels
	)
	w, n := r.request, r.rung
	step := r.step(w.smallest, measured)
	p := price{head: 60 * w.HeadMinutes(), step: r.step(r.plan, measured), closing: 60 * w.Reserved}
	if images := w.Pictures.Train; n.views > 0 {
		if w.Refit != "" {
			images += w.Pictures.Held
		}
		p.views = float64((n.views-1)*images) * cmp.Or(w.TeacherSeconds, r.guessTeacher(step))
		p.overlap = r.overlap(r.plan, measured, p.views)
		p.views -= p.overlap
	}
	if n.trainSize > 0 {
		step *= float64(n.size*n.size) / n.work()
	}
	if w.Left == nil { // seconds leaves a share of the time for a usual evaluation
		p.closing += 60 * r.evaluationMinutes(step)
		return p
	}
	if w.rounding() > 0 {
		step *= w.slowInteger
	}
	each := forward * step / float64(w.smallest.batch())
	between, after := w.evaluated(r)
	p.validation = each * float64(between)
	if p.closing += fixed + each*float64(between+after); w.baselines() {
		p.closing += fixed
	}
	return p
}

// guessTeacher estimates Requirements.TeacherSeconds from a step of the smallest plan, for teachers whose features were all in the cache.
func (r *Recipe) guessTeacher(step float64) float64 {
	const pixel = 40e3 // a teacher's multiply-adds that take as long as the default student takes to train on a pixel
	w, side := r.request, r.rung.trained()
	work := w.Teacher.MultiplyAdds
	if w.Second != nil {
		work += w.Second.MultiplyAdds
	}
	return step * float64(work) / pixel / float64(w.smallest.batch()*side*side*w.Workers)
}

// seconds returns the time that a price leaves for the steps. A budget that is already spent still gives them a part, since a late student is better than
// an untrained one. The teacher's views have no such excuse.
func (r *Recipe) seconds(p price) float64 {
	const (
		training = 0.9  // share of a run's own minutes; the rest is for start, checkpoints and evaluation
		usable   = 0.95 // of the time to a deadline; the rest is for validation, and for the probe's error
	)
	w := r.request
	left := max(60*training*w.Minutes-p.head-p.closing, 60*w.Minutes/2)
	if w.Left != nil {
		left = max(usable*(60*w.Left()-p.head-p.closing), 60*w.Minutes/4)
	}
	return max(0, left-p.views)
}

// Deadline returns what keeps the fitted job's run on time, if the student must be finished by some moment.
func (r *Recipe) Deadline(end time.Time) *deadline.Plan {
	w, p, batch := r.request, r.request.Pictures, r.plan.batch()
	d := &deadline.Plan{
		End: end, Evaluation: (r.cost.closing - r.cost.validation) / r.cost.step, Budget: time.Duration(w.Minutes * float64(time.Minute)),
		Most: int(r.mostEpochs() * float64(w.epoch()/batch)), Closing: w.rounding(), Rounding: w.slowdown(0) - 1,
	}
	if w.Refit != "" {
		d.Closing += (1 - d.Closing) * float64(p.Held) / float64(p.Train+p.Held)
		d.ClosingSteps = 2*p.Held/batch + 1 // an epoch of the refit
	}
	return d
}

// hurried reports whether the deadline is so near that checkpoints and baselines would cost accuracy.
func (w Requirements) hurried() bool { return w.Left != nil && w.Minutes < 5 }

// baselines is the job's evaluate.baselines. A teacher is always worth comparing with.
func (w Requirements) baselines() bool { return !w.hurried() || w.Teacher != nil }

// evaluatedScenes counts each whole image as the crops that it holds. A dense student's only baseline is a start that knows its classes.
func (r *Recipe) evaluatedScenes() (between, after int) {
	const calibrating, compared = 200, 500 // images, at most
	p := r.request.Pictures
	scale, aspect := float64(get[int](&r.file, "student.resize"))/float64(r.rung.size), cmp.Or(p.Frame.Aspect, 1)
	images := p.Held + p.Spare + p.Validation + min(p.Train, calibrating)
	if r.file.has("student.compare_start") {
		images += p.Held + 2*min(cmp.Or(p.Validation, p.Held+p.Spare, p.Train), compared)
	}
	return 0, int(scale * scale * max(aspect, 1/aspect) * float64(images))
}

func (r *Recipe) evaluatedPooled() (between, after int) {
	w, p := r.request, r.request.Pictures
	plan := job.Evaluate{Quick: true, Bank: w.bank()}.Plan(len(p.Classes))
	bank, sample := min(p.Train, plan.Student.Training), min(p.Held, plan.Untrained.Test)
	if w.Extractor() { // which has no classifier to fit, only neighbours to find
		bank = min(bank, 1000)
	}
	images := bank + p.Held + p.Spare + p.Validation
	if w.baselines() && p.Held > 0 {
		images += bank + sample
	}
	if w.Refit != "" { // the finished student gets a novelty detector of its own
		images += bank + sample
	}
	return r.checkpoints() * min(w.validating(), plan.Untrained.Test), images
}
