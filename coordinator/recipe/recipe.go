package recipe

import (
	"cmp"
	"fmt"
	"math"

	"pupil/coordinator/internal/intent"
	"pupil/internal/base/plural"
	"pupil/internal/data/matters"
	"pupil/internal/data/npy"
)

// Pictures is what is known of somebody's images.
type Pictures struct {
	Train    int   // images to train on
	Held     int   // images to measure accuracies with; 0: none
	Spare    int   // unlabelled images that are held out in their place
	Classes  []int // images to train on of each class; empty: they have no labels
	Targets  int   // images to train on that have tags or a number; Classes then has a zero for each tag or bin
	Sided    bool  // mirrored, an image can be one of another class: the same as matters.Orientation in Matters
	Side     int   // median of their shorter sides, in pixels
	Long     bool  // enough are far from square to squash all
	Channels int   // 1: all are grey
	Frame    Frame // of masks and boxes

	Whole   bool        // the networks see all of each image, resized to a square, however near to square it is
	Matters matters.Set // the properties that the labels depend on

	Validation int // images that make the run's choices, so that the Held ones only measure; 0: none

	Background string     // for views.background; "": they are opaque
	Levels     [2]float64 // for views.levels; zeros: they need none
	Mean, Std  float64    // of their values as networks see them; Std 0: the dataset's statistics will do
	Faint      [2]float64 // the small part of 0..1 that their values are in; zeros: they use more
}

// Model is a trained network, to learn from or to start from.
type Model struct {
	Location     string // as the job file names it
	Architecture string
	Width        float64
	Size         int // of its images
	Channels     int
	Features     int       // channels of its last map
	Patch        int       // pixels of a side of a transformer's patches; 0: it is convolutional
	Stride       int       // of its last map, in pixels; 0: not known
	Outputs      int       // 0: it has no classifier
	Classes      []string  // their names; empty: not known
	Mean, Std    []float64 // of its normalisation; empty: not known

	Decoder, Pyramid int  // of a student for masks or boxes; see arch.Config
	Resize           int  // likewise: the shorter side of its images
	CloseUps         bool // see nn.ModelConfig

	Weights, MultiplyAdds int64 // the latter for one image; 0: not known

	Landmarks [][2]float64 // of a network for faces; nil: it is none

	SHA256, Licence string // of a model of the Hugging Face hub; "": not known

	Detects bool // it finds the objects that words name
	Finds   bool // it finds the objects of its own Classes
	Deep    bool // it has five stages, as networks for ImageNet do
	Fixed   bool // its ONNX file declares the size of its images
	Whole   bool // it sees images resized to squares, instead of cropped
	Integer bool // it was trained for integers
	Stock   bool // the user has not named it
	Student bool // Pupil has trained it
	Tuned   bool // it is a student, which was or may have been fine-tuned by the default recipe
}

// file reports whether a teacher is a file of features. Only its Location, Architecture, Features and SHA256 are then set.
func (m *Model) file() bool { return npy.Named(m.Location) }

// Wish is the earlier name of Requirements.
//
// Deprecated: Use [Requirements].
type Wish = Requirements

// Requirements are what a job must do, and with which images, networks and machines.
type Requirements struct {
	Name        string // of the job
	Task        string // "": classes
	Train, Test string // where the packed images are, as the job file names them; Test "": nowhere
	Partial     bool   // some annotations leave classes unknown
	Faces       bool   // the images are faces, aligned to the teacher's landmarks
	Spare       string // where Pictures.Spare are
	Validation  string // where Pictures.Validation are
	Refit       string // checksum of Test, if the last steps are to train on it too
	Sealed      bool   // Test is the user's own test split, which must decide nothing
	Pictures    Pictures
	Teacher     *Model  // nil: none
	Expert      bool    // the teacher was trained on the images' classes
	Head        bool    // the teacher sorts the images once, through a head, and the student learns these answers
	Weak        bool    // its features separate the classes little better than those of Start
	Prompt      string  // with which it reads the classes' names; "": it does not
	Labelled    int     // images with a label that it has the time to see; 0: all
	Reserved    float64 // of the minutes, for the features of the held-out images
	Small       bool    // a faster student is worth some accuracy
	MaxSize     int     // pixels of the student's input; 0: any number
	Start       *Model  // nil: random weights
	Replaces    bool    // Start was cut from the teacher, and is to take its place
	Minutes     float64 // that the run may take
	Workers     int     // machines that share it; 0: one
	Threads     int     // of each; 0: one
	Cores       []int   // of each, if they differ, in the order in which a run takes them; Threads is then typical
	Network     float64 // bits a second between them; 0: as measured, or a gigabit
	Memory      int64   // bytes of each; 0: enough
	Measuring   int     // threads with which steps are measured; 0: Threads
	Int8        bool    // the teacher is quantized: that is faster on them, and changes its features little
	Change      float64 // how little, as a share of their length; 0: not known
	Cache       int64   // bytes that the teacher's outputs may take on their disks; 0: any number

	Distils        bool    // the teacher is so far ahead of the student that it is worth showing it more views
	TeacherSeconds float64 // that all machines together take for one of them; 0: not measured

	Components int // of the teacher's patch features, which the student learns beside the annotations of all images; 0: none

	Integer  bool // the student is to run in integers
	Budgeted bool // Start was cut to fit a chip's memory, at its Size and with a decoder of its Pyramid

	Knows  bool // Start is a detector that has all the classes
	Gentle bool // and finds them so well that training should change it little

	Best Best

	Outdated     bool  // the machines may lack recent job keys
	OlderLoss    bool  // they may lack the keys that came after release 0.7.0, such as teacher.patches
	Unmapped     bool  // the teacher has seen the images already, and has not kept their maps
	FeatureCache int64 // bytes of the cache through which the planner's features reach the run; 0: the default

	Overrides intent.Overrides // that the job file will get; see [job.Edit]

	Previous *Previous // of Start, if the job continues it; else nil

	// Left returns the minutes until the run must have ended, with its evaluation. nil: Minutes are the run's own.
	Left func() float64

	Descriptions string // as teacher.head.descriptions
	Calibrate    bool   // the labels correct the scores of the Prompt, whose names are only those of folders
	Other        string // the class of the images that no name fits; "": none
	Second       *Model // whose features the head also takes; nil: none
	SecondInt8   bool   // it is quantized

	Kept Kept

	Detects    bool // the teacher finds the objects that the Prompt names, and the student learns its boxes
	Unlabelled int  // images without a label that it has the time to see; 0: all
}

// Recipe is a job that meets some requirements.
type Recipe struct {
	Needs Needs // of the job as it is; Fit plans with them

	request brief
	rung    rung
	file    file

	plan, probe plan // of the job, and of the steps that are measured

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
	if w.Pictures.Train < b.leastImages {
		return nil, fmt.Errorf("only %s to train on: at least 2 are required, and a few hundred to learn much", plural.Count(w.Pictures.Train, "image"))
	}
	if !w.Supervised() && w.Teacher == nil {
		return nil, fmt.Errorf("the images have %s, so there is nothing to learn from the labels; put each class in a folder named after it, "+
			"name the classes with --classes, or train a feature extractor with --labels none and a teacher", classes(len(w.Pictures.Classes)))
	}
	if w.Start != nil && w.Start.Patch > 0 {
		return nil, fmt.Errorf("%s is a vision transformer, which can be a teacher but not a student; pass it to --teacher", w.Start.Architecture)
	}
	r := &Recipe{request: b, rung: b.ladder[0], plan: b.smallest, probe: b.smallest}
	r.write()
	return r, nil
}

func classes(n int) string {
	if n == 0 {
		return "no classes"
	}
	return "one class"
}

// mostEpochs is the limit of the job's length, beyond which the student would learn its views by heart.
func (r *Recipe) mostEpochs() float64 {
	const uses = 25 // of a stored view
	w := r.request
	if p := w.Previous; p != nil && p.Length > 0 {
		return float64(p.Length) / float64(w.epoch())
	}
	if w.Start != nil && !(w.stride > 0 && r.rung.varied) {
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
	r.request.writeLength(r, seconds, r.cost.step*slowdown, teacher/slowdown)
	enough = r.epochs >= r.rung.epochs || teacher/slowdown > dominant
	if epochs := r.request.Overrides.Epochs(r.plan.batch(), r.request.Pictures.Train); epochs > 0 {
		r.epochs, r.minutes = math.Ceil(100*epochs)/100, r.minutes*epochs/r.epochs
		enough = enough && (r.rung.views == 0 || epochs >= r.rung.epochs) // a shorter job would not learn the views
	}
	r.writeInterval()
	r.file.preserve(r.request.Pictures.Matters)
	return enough
}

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
	r.file.set("checkpoint.every", min(max(int(epochs*perEpoch)/r.checkpoints(), 50), 1000), "steps between checkpoints; --resume continues from the last one")
}

// WithoutTeacher are overrides of the job that spare it feature extraction, so that its steps can be timed.
func (r *Recipe) WithoutTeacher() []string {
	switch w := r.request; {
	case w.Components > 0:
		return labelsOnly()
	case r.rung.views > 0:
		return append(labelsOnly(), "views.stored=false", "views.mix=0", "views.interval=0")
	case w.Head:
		return w.withoutHead
	case w.Stored() && w.Teacher.Fixed:
		return []string{"teacher.once=false"}
	case w.Stored() && !w.Teacher.file(): // there are no labels to learn instead, so the teacher runs in the steps, on next to no pixels
		patch := max(1, w.Teacher.Patch)
		return []string{"teacher.once=false", fmt.Sprint("teacher.size=", (least+patch-1)/patch*patch)}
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
	switch w := r.request; {
	case w.Components > 0:
		return seconds * patchCost, 0
	case !w.Stored():
		return seconds, teacher
	case w.learnsPatches(r.rung):
		return seconds * cellCost, 0
	case w.Head:
		return seconds * (1 + featureLoss/float64(r.rung.trained()*r.rung.trained())), 0
	}
	return seconds * (1 - teacher), 0
}

// cached reports whether the teacher's outputs for so many views of each image fit on the disk. What does not would be computed again.
func (w brief) cached(views float64) bool {
	values := w.Teacher.Features
	if w.comparesMaps {
		const cells = 4 * 4 // of a map, at most
		values *= cells
	}
	return w.Cache == 0 || views*float64(w.Pictures.Train)*4*float64(values+w.Teacher.Outputs) <= float64(w.Cache)
}

// The student sees the teacher's views, and learns them by heart if they come back often (docs/loss.md).
const (
	leastViews = 10   // of each image
	uses       = 3    // of a view, at most
	dominant   = 0.75 // share of a step from which on the teacher leaves little for a faster student to gain
	patient    = 30   // epochs from which mixup gains more than the time that repeated views save
)

// Encode writes the job file.
func (r *Recipe) Encode() ([]byte, error) { return r.file.encode(heading) }

const heading = `Written by coordinator init. Edit it as you like; docs/job.md describes every key.
To preview the augmentations: coordinator views job.yaml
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
