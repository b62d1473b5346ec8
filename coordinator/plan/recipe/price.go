package recipe

import (
	"cmp"
	"time"

	"pupil/coordinator/deadline"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/job"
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

// stepping is the share of the time to a deadline that the steps get. The rest is for a cooldown's scores, for checkpoints and for the probe's error.
const stepping = 0.95

// price returns that of the present rung, if a step of the probe takes so many seconds.
func (r *Recipe) price(measured float64) price {
	w, n := r.request, r.rung
	step := r.step(w.smallest, measured)
	p := price{head: 60 * w.HeadMinutes(), step: r.step(r.plan, measured), closing: 60 * w.Reserved}
	if images := w.Pictures.Train; n.views > 0 {
		if w.refits() {
			images += w.Pictures.Held
		}
		p.views = float64((n.views-1)*images) * cmp.Or(w.TeacherSeconds, r.guessTeacher(step))
		p.overlap = r.overlap(r.plan, measured, p.views)
		p.views -= p.overlap
	}
	if w.Inclusive || len(w.Pictures.Classes) > job.ManyClasses { // else seconds leaves a share of the time for a usual evaluation
		between, after := r.evaluating(measured)
		p.validation, p.closing = between, p.closing+between+after
	}
	return p
}

// evaluating returns the seconds for which the student is measured between the steps, and those that the run takes after the last. All its machines share the images.
func (r *Recipe) evaluating(measured float64) (between, after float64) {
	const (
		fixed   = 4   // seconds to start, save and fit classifiers, and as many again for the baselines
		forward = 0.5 // of a training step's time, for evaluating as many pixels
	)
	w, n := r.request, r.rung
	step := r.step(w.smallest, measured)
	if n.trainSize > 0 {
		step *= float64(n.size*n.size) / n.work()
	}
	if w.rounding() > 0 { // in integers, with the images' decoding
		if step *= 4; w.cutForChip() {
			step /= 2
		}
	}
	each := forward * step / float64(w.smallest.batch()) / float64(r.plan.machines)
	during, last := r.evaluated()
	if after = fixed + each*float64(last); w.baselines() {
		after += fixed
	}
	if w.solves() { // Each machine computes all these images.
		images := w.Pictures.Train
		if w.refits() {
			images += images + w.Pictures.Held
		}
		after += each * float64(images*r.plan.machines)
	}
	if r.quickens() { // One machine computes these, and half the size takes a third of the time.
		const fitted = 1000 // images, at most
		held := min(fitted, w.Pictures.Held+w.Pictures.Spare)
		after += each * float64(r.plan.machines) * (float64(held) + float64(held+min(fitted, w.Pictures.Train))/3)
	}
	return each * float64(during), after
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
	const training = 0.9 // share of a run's own minutes; the rest is for start, checkpoints and evaluation
	w := r.request
	left := max(60*training*w.Minutes-p.head-p.closing, 60*w.Minutes/2)
	if w.Inclusive {
		left = max(stepping*(60*w.Left-p.head-p.closing), 60*w.Minutes/4)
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
	if w.refits() {
		d.Closing += (1 - d.Closing) * float64(p.Held) / float64(p.Train+p.Held)
		d.ClosingSteps = 2*p.Held/batch + 1 // an epoch of the refit
	}
	return d
}

// refits reports whether the last steps learn the held-out images.
func (w Requirements) refits() bool { return w.Drawn != "" && (w.Overrides.Refits() || w.refitPays()) }

// refitPays reports whether the classes are so small that the student cannot do without their held-out images. Any other job delivers the weights that it
// has measured, and so does one whose scores choose among several models.
func (w Requirements) refitPays() bool {
	p := w.Pictures
	byClass := p.Targets == 0 && p.labelled() > 0
	return byClass && w.Best.Model == "" && w.MinRecall == "" && p.Held >= threshold.RefitHeld && p.labelled()+p.Held <= threshold.RefitLabels*len(p.Classes)
}

// Allow tells the recipe how many minutes are left, since planning has gone on.
func (r *Recipe) Allow(left float64) { r.request.Left = left }

// hurried reports whether the deadline is so near that checkpoints and baselines would cost accuracy.
func (w Requirements) hurried() bool { return w.Inclusive && w.Minutes < threshold.HurriedMinutes }

// baselines is the job's evaluate.baselines. A teacher is always worth comparing with.
func (w Requirements) baselines() bool { return !w.hurried() || w.Teacher != nil }

// evaluatedScenes counts each whole image as the crops that it holds. A dense student's only baseline is a start that knows its classes.
func (r *Recipe) evaluatedScenes() int {
	const calibrating, compared = 200, 500 // images, at most
	p := r.request.Pictures
	scale, aspect := float64(get[int](r.file, "student.resize"))/float64(r.rung.size), cmp.Or(p.Frame.Aspect, 1)
	images := p.Held + p.Spare + p.Validation + min(p.Train, calibrating)
	if r.file.index("student.compare_start") >= 0 {
		images += p.Held + 2*min(cmp.Or(p.Validation, p.Held+p.Spare, p.Train), compared)
	}
	return int(scale * scale * max(aspect, 1/aspect) * float64(images))
}

// evaluated is about how many inputs pass through the student between the steps, and after the last.
func (r *Recipe) evaluated() (between, after int) {
	w, p := r.request, r.request.Pictures
	if w.dense {
		return 0, r.evaluatedScenes()
	} else if w.Replaces && w.Teacher != nil && w.answers() { // both networks see only the held-out images, and the teacher takes twice as long
		return 0, 3 * p.Held
	}
	plan := job.Evaluate{Quick: true, Bank: w.bank()}.Plan(len(p.Classes))
	bank, sample := min(p.Train, plan.Student.Training), min(p.Held, plan.Untrained.Test)
	if w.Extractor() { // which has no classifier to fit, only neighbours to find
		bank = min(bank, 1000)
	}
	images := bank + p.Held + p.Spare + p.Validation
	if w.baselines() && p.Held > 0 {
		images += bank + sample
	}
	if w.refits() { // the finished student gets a novelty detector of its own
		images += bank + sample
	}
	return r.checkpoints() * min(w.validating(), plan.Untrained.Test), images
}

// bank is the job's evaluate.bank.
func (w brief) bank() int {
	if w.fineTuned {
		return 2000
	}
	return 0
}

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

// rounding returns the job's student.integer. An update keeps an integer student so, even without the old job.
func (w Requirements) rounding() float64 {
	switch {
	case w.Previous != nil && w.Previous.Job != nil:
		return w.Previous.Job.Student.Integer
	case w.Integer, w.Previous != nil && w.Start != nil && w.Start.Integer:
		return 0.15
	}
	return 0
}

// slowdown returns how much longer the job's mean step takes than one that does not round, in which the teacher has some share.
func (w Requirements) slowdown(teacher float64) float64 {
	const extra = 1 // of the student's time, in a step that rounds
	share := w.rounding()
	if p := w.Pictures; share > 0 && w.refits() {
		share += (1 - share) * float64(p.Held) / float64(p.Train+p.Held)
	}
	return 1 + extra*share*(1-teacher)
}
