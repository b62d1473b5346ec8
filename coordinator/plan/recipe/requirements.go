package recipe

import (
	"slices"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/net/arch"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage/npy"
)

// Pictures is what is known of somebody's images.
type Pictures struct {
	Train    int   // images to train on
	Held     int   // images to measure accuracies with; 0: none
	Spare    int   // unlabelled images that are held out in their place
	Classes  []int // images to train on of each class; empty: they have no labels
	Targets  int   // images to train on that have tags or a number; Classes then has a zero for each tag or bin
	Side     int   // median of their shorter sides, in pixels
	Long     bool  // enough are far from square to squash all
	Channels int   // 1: all are grey
	Frame    Frame // of masks and boxes

	Whole   bool        // the networks see all of each image, resized to a square, however near to square it is
	Matters matters.Set // the properties that the labels depend on

	HeldAtSites int // of the Held images
	Validation  int // images that make the run's choices, so that the Held ones only measure; 0: none

	Background string     // for views.background; "": they are opaque
	Levels     [2]float64 // for views.levels; zeros: they need none
	Mean, Std  float64    // of their values as networks see them; Std 0: the dataset's statistics will do
	Faint      [2]float64 // the small part of 0..1 that their values are in; zeros: they use more
}

// labelled counts the training images that have a label.
func (p Pictures) labelled() (n int) {
	for _, images := range p.Classes {
		n += images
	}
	return n + p.Targets
}

func (p Pictures) allLabelled() bool { return p.labelled() >= p.Train }

// skewed reports whether one class has more than so many times the labels of another.
func (w Requirements) skewed(ratio float64) bool {
	sizes := w.Pictures.Classes
	return len(sizes) > 1 && !w.OnlyExamples && float64(slices.Max(sizes)) > ratio*float64(slices.Min(sizes))
}

// keepsPrior reports whether the labels' frequencies are kept apart from the evidence, so that the student finds all classes equally well.
func (w Requirements) keepsPrior() bool {
	return w.traits().Skewable && w.skewed(threshold.Uneven)
}

// AimsAtRecall reports whether the job is judged by its mean recall.
func (w Requirements) AimsAtRecall() bool { return w.keepsPrior() }

// balance is how far labels are weighted equally instead, from 0 to 1, in a task that cannot keep the prior apart, such as the bins of a number.
func (w Requirements) balance() float64 {
	switch p := w.Pictures; {
	case !w.skewed(threshold.SomeSkew) || w.keepsPrior():
		return 0
	case slices.Max(p.Classes) < threshold.GreatSkew*slices.Min(p.Classes):
		return 0.5
	}
	return 1
}

// measured reports whether the images' exact values may be what the labels are about.
func (p Pictures) measured() bool { return p.Levels != [2]float64{} || p.Faint != [2]float64{} }

// Model is a trained network, to learn from or to start from.
type Model struct {
	Location     string // as the job file names it
	Architecture string
	Width        float64
	Widths       arch.Widths // of a cut network
	Size         int         // of its images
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

// triedArchitecture is that of the default student, for which the optimisers were tuned.
const triedArchitecture = "mobilenet_v3_large"

// tried reports whether a start, which may be nil, is the default student with its own weights. How high a rate a network tolerates depends on these.
func (m *Model) tried() bool { return m != nil && m.Stock && m.Architecture == triedArchitecture }

// Requirements are what a job must do, and with which images, networks and machines.
type Requirements struct {
	Name        string // of the job
	Task        string // "": classes
	Train, Test string // where the packed images are, as the job file names them; Test "": nowhere
	Partial     bool   // some annotations leave classes unknown
	Assisted    bool   // some labels were given beside a model's guess
	Sites       string // as in job.Dataset
	Adapts      bool   // the student learns unlabelled images from these
	Faces       bool   // the images are faces, aligned to the teacher's landmarks
	Spare       string // where Pictures.Spare are
	Validation  string // where Pictures.Validation are
	Drawn       string // checksum of Test, unless that is the user's own split
	Sealed      bool   // Test is the user's own test split, which must decide nothing
	Pictures    Pictures
	Teacher     *Model  // nil: none
	Expert      bool    // the teacher was trained on the images' classes, and is good at them
	Head        bool    // the teacher sorts the images once, through a head, and the student learns these answers
	OwnHead     bool    // that head is the teacher's own last layer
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

	OnlyExamples bool // Some classes have only their names, so the labels of the others say nothing about their frequencies.

	Distils        bool    // the teacher is so far ahead of the student that it is worth showing it more views
	TeacherSeconds float64 // that all machines together take for one of them; 0: not measured

	Integer  bool // the student is to run in integers
	Budgeted bool // Start was cut to fit a chip's memory, at its Size and with a decoder of its Pyramid

	Knows  bool // Start is a detector that has all the classes
	Gentle bool // and finds them so well that training should change it little

	Best      Best
	MinRecall string // as in evaluate.min_recall

	Unmapped     bool  // the teacher has seen the images already, and has not kept their maps
	FeatureCache int64 // bytes of the cache through which the planner's features reach the run; 0: the default
	Disk         int64 // bytes that are free for the run; 0: enough

	Overrides intent.Overrides // that the job file will get; see [job.Edit]
	Previous  *Previous        // of Start, if the job continues it; else nil

	Inclusive bool    // the Minutes also cover the planning; else they are the run's own
	Left      float64 // of inclusive minutes, those until the run must have ended with its evaluation; see Recipe.Allow

	Descriptions string   // as teacher.head.descriptions
	Calibrate    bool     // the labels correct the scores of the Prompt, whose names are only those of folders
	Other        string   // the class of the images that no name fits; "": none
	Second       *Model   // whose features the head also takes; nil: none
	SecondInt8   bool     // it is quantized
	Kept         job.Kept // features of the images that a cascade has kept, which a job need not compute

	Detects    bool // the teacher finds the objects that the Prompt names, and the student learns its boxes
	Unlabelled int  // images without a label that it has the time to see; 0: all
}

// Best is the model that a run leaves beside its student, and the limits on it.
type Best struct {
	Model                   string  // as in evaluate.best; "": none
	Milliseconds, Megabytes float64 // 0: any number
	Accuracy                float64 // that it should have; 0: any
}

// Admits reports whether the model may have a teacher of so many megabytes.
func (b Best) Admits(megabytes float64) bool {
	return b.Model != "" && !job.OfStudent(b.Model) && (b.Megabytes == 0 || megabytes <= b.Megabytes)
}

func (w Requirements) traits() task.Traits { return tasks.Traits(w.Task) }

// Supervised reports whether the images have classes to tell apart, or targets.
func (w Requirements) Supervised() bool { return len(w.Pictures.Classes) > 1 || !w.traits().ByClass }

// Stored reports whether the student learns the teacher's stored features. The teacher must have the time to see every image.
func (w Requirements) Stored() bool {
	if w.Replaces { // such a teacher is quick enough to see each view
		return false
	}
	if w.Teacher == nil || !w.Teacher.file() && (w.Start == nil || !w.Start.Deep && w.Start.Architecture != arch.ONNX) || w.traits().Dense {
		return false
	}
	return w.Head && w.Labelled == 0 || w.Extractor() || w.Teacher.file()
}

// Extractor reports whether the student will have no classifier, because neither the images nor the teacher have classes.
func (w Requirements) Extractor() bool {
	return w.Teacher != nil && len(w.Pictures.Classes) == 0 && !w.Supervised() && !w.answers()
}

// answers reports whether the student learns the teacher's classes, for want of labels. Otherwise it learns its features.
func (w Requirements) answers() bool { return !w.Supervised() && w.Teacher.Outputs > 1 }
