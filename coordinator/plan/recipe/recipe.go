package recipe

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// Recipe is a job that meets some requirements.
type Recipe struct {
	Needs Needs // of the job as it is; Fit plans with them

	request brief
	rung    rung
	method  method
	file    file

	plan, probe plan // of the job, and of the steps that are measured
	economised  bool // the job was made smaller to fit into the memory

	speeds          []float64 // of the machines' threads, as Calibrate has found them; nil: they are all 1
	measuredNetwork float64   // likewise, in bits a second

	epochs, minutes, gain float64 // that Fit has found; gain is the speed-up
	cost                  price   // likewise
	measured              float64 // seconds of a step of the probe, as Fit was told
	allowed               float64 // minutes that the steps could have taken
}

// Choose makes the recipe, but for how long the job trains: Fit says that.
func Choose(w Requirements) (*Recipe, error) {
	w.Workers, w.Threads = max(1, w.Workers), max(1, w.Threads)
	w.Measuring = cmp.Or(w.Measuring, w.Threads)
	b := newBrief(w)
	if w.Pictures.Train < 2 && !b.dense {
		return nil, fmt.Errorf("only %s to train on: at least 2 are required, and a few hundred to learn much", plural.Count(w.Pictures.Train, "image"))
	}
	if !w.Supervised() && w.Teacher == nil {
		return nil, fmt.Errorf("the images have %s, so there is nothing to learn from the labels; put each class in a folder named after it, "+
			"name the classes with --classes, or train a feature extractor with --labels none and a teacher", []string{"no classes", "one class"}[len(w.Pictures.Classes)])
	}
	if w.Start != nil && w.Start.Patch > 0 {
		return nil, fmt.Errorf("%s is a vision transformer, which can be a teacher but not a student; pass it to --teacher", w.Start.Architecture)
	}
	if _, err := readMethods(); err != nil {
		return nil, err
	}
	r := &Recipe{request: b, rung: b.ladder[0], plan: b.smallest, probe: b.smallest}
	r.write()
	return r, nil
}

// Fit shares the steps among the machines, and sets how many epochs fit into the time when a step of the Probe takes so many seconds, of which the teacher
// takes a share. enough is false where a faster network would learn more in it: Faster chooses that.
func (r *Recipe) Fit(measured, teacher float64) (enough bool) {
	measured, teacher = r.fromProbe(measured, teacher)
	r.choose(measured)
	r.measured, r.gain = measured, r.speedup(measured)
	r.write()
	r.cost = r.price(measured)
	seconds := r.seconds(r.cost)
	r.allowed = seconds / 60
	slowdown := r.request.slowdown(teacher)
	if r.request.dense {
		r.writeSteps(seconds, r.cost.step*slowdown)
	} else {
		r.writeEpochs(seconds, r.cost.step*slowdown, teacher/slowdown)
	}
	enough = r.epochs >= r.rung.epochs || teacher/slowdown > dominant
	epochs := r.request.Overrides.Epochs(r.plan.batch(), r.request.Pictures.Train)
	if r.halves(cmp.Or(epochs, r.epochs)) {
		r.writeHalfSteps(seconds)
	}
	if epochs > 0 {
		r.epochs, r.minutes = math.Ceil(100*epochs)/100, r.minutes*epochs/r.epochs
		enough = enough && (r.rung.views == 0 || epochs >= r.rung.epochs) // a shorter job would not learn the views
	}
	r.file.add("views.interval", r.interval(), "epochs until an image gets its next view, which the teacher computes while gradients are under way")
	r.file.preserve(r.request.Pictures.Matters)
	return enough
}

// WithoutTeacher are overrides of the job that spare it feature extraction, so that its steps can be timed.
func (r *Recipe) WithoutTeacher() []string {
	switch w, labelsOnly := r.request, []string{"teacher=null", "loss=[{name: " + job.TermCrossEntropy + "}]"}; {
	case r.rung.views > 0:
		return append(labelsOnly, "views.stored=false", "views.mix=0", "views.interval=0")
	case w.Head && w.dense:
		return labelsOnly[:1]
	case w.Head:
		return labelsOnly
	case w.Stored() && !w.Teacher.file(): // there are no labels to learn instead, so the teacher runs in the steps
		return []string{"teacher.once=false"}
	}
	return nil
}

// StoredFeatures is the number of the teacher's features that the student predicts from storage, which the job WithoutTeacher may lack.
func (r *Recipe) StoredFeatures() int {
	if !r.request.Stored() {
		return 0
	}
	if r.request.learnsPatches(r.rung) {
		return patchComponents
	}
	return r.request.Teacher.Features
}

// fromProbe turns the seconds of a step WithoutTeacher, and a teacher's share in them, into those of the job.
func (r *Recipe) fromProbe(seconds, teacher float64) (float64, float64) {
	const featureLoss = 2500 // pixels of an image that take as long as its projection and mutual information
	const mixing = 1.05      // the factor for stored views, half of which blend two images
	if r.rung.views > 0 {
		seconds *= mixing
	}
	switch w := r.request; {
	case !w.Stored():
		return seconds, teacher
	case w.learnsPatches(r.rung):
		return seconds * cellCost, 0
	case w.Head:
		return seconds * (1 + featureLoss/float64(r.rung.trained()*r.rung.trained())), 0
	}
	return seconds * (1 - teacher), 0
}

// Encode writes the job file.
func (r *Recipe) Encode() ([]byte, error) {
	return r.file.encode(fmt.Sprintf(heading, r.method.name, strings.Join(r.method.reason, " and ")))
}

const heading = `# Written by coordinator init. Edit it as you like; docs/job.md describes every key.
# The method is %s, since %s; see docs/recipe.md.
# To preview the augmentations: coordinator views job.yaml
`

// Summary is the recipe in short.
type Summary struct {
	Architecture string  `json:"architecture"`
	Size         int     `json:"size"`
	Epochs       float64 `json:"epochs"`
	Teacher      string  `json:"teacher,omitempty"` // its architecture
	Views        int     `json:"views,omitempty"`   // of each image that the teacher sees, if these are several
	Minutes      float64 `json:"minutes"`           // of training, on these machines:
	Machines     int     `json:"machines"`          // that can help
	Cores        int     `json:"cores"`             // of each
	Batch        int     `json:"batch"`
	Lanes        int     `json:"lanes"`

	// Of a job for several machines.
	Speedup      float64 `json:"speedup,omitempty"`                 // of its steps, over the fastest of them alone
	Network      float64 `json:"network_bits_per_second,omitempty"` // that it is planned for
	GradientRank int     `json:"gradient_rank,omitempty"`
}

// Summary is the recipe in short.
func (r *Recipe) Summary() Summary {
	s := Summary{Architecture: r.rung.architecture, Size: r.rung.size, Epochs: r.epochs, Views: r.rung.views, Minutes: r.minutes + r.cost.views/60}
	s.Machines, s.Cores, s.Batch, s.Lanes = r.plan.machines, r.request.Threads, r.plan.batch(), r.plan.lanes
	if r.plan.machines > 1 {
		s.Speedup, s.Network = math.Round(100*r.gain)/100, math.Round(r.network())
	}
	if r.plan.projected {
		s.GradientRank = GradientRank
	}
	if t := r.request.Teacher; t != nil {
		s.Teacher = t.Architecture
	}
	return s
}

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
	if epochs >= 3 && !r.request.Inclusive && r.request.Previous == nil {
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
	if r.request.cramped() {
		r.file.set("checkpoint.keep", 1, "checkpoints; the disk has no room for more")
	}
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
