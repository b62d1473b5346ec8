package wire

import (
	"fmt"
	"math"
	"strings"

	"pupil/internal/base/plural"
)

// Classifier is how good the classifier is that a run leaves: what `worker classify` uses.
type Classifier struct {
	Source   string   `json:"source"`   // OwnClassifier or HeadClassifier
	Images   int      `json:"images"`   // held-out images that it was judged by, none of which it was trained on
	Accuracy *float64 `json:"accuracy"` // share of them that it classifies correctly; null: there are none
	Margin   float64  `json:"margin"`   // of the accuracy: half its 95% interval

	AUC *float64 `json:"auc,omitempty"` // the area under the ROC curve on those images; nil: there are not two classes

	Groups   int       `json:"groups,omitempty"`   // or series that those images are in; 0: each is on its own
	Worst    *Recall   `json:"worst,omitempty"`    // the weakest class, if it is far under the others
	Familiar *Familiar `json:"familiar,omitempty"` // nil: no images of learned series were measured

	// Training is the share of the training images that it classifies correctly; of a head by cross-validation, so that only the features
	// have seen them. null: not known.
	Training *float64 `json:"training"`

	Guessing  *float64 `json:"guessing"`  // accuracy of who always names the most frequent class
	Untrained *float64 `json:"untrained"` // of a classifier fitted to the features of the student before its first step
	Teacher   *float64 `json:"teacher"`   // of the teacher's own classifier, or of one fitted to its features

	// TeacherOwn is the score of the teacher's own classifier, where Teacher is that of a fitted one. It is the mean recall if the job aims at that.
	TeacherOwn *float64 `json:"teacher_own,omitempty"`

	// PeerImages are the held-out images by which Untrained and Teacher were judged, when they are a sample (evaluate.quick); else 0.
	PeerImages int `json:"peer_images,omitempty"`

	Range          *Range           `json:"range,omitempty"`           // nil: nothing says
	CrossValidated *CrossValidation `json:"cross_validated,omitempty"` // of a job with few labels, none of which is held out

	// MeasuredStep says that the figures are those of the student after so many steps, before it learned the held-out images too; 0: of the finished one.
	MeasuredStep int `json:"measured_step,omitempty"`

	ByClass *ByClass `json:"by_class,omitempty"` // nil: the classes are about equally frequent, and all were measured
}

// Familiar is a classifier's score on further images of the series or groups that it has learned. These count for none of its other figures.
type Familiar struct {
	Images int     `json:"images"`
	Score  float64 `json:"score"` // the accuracy, or the mean recall if that leads
	Low    float64 `json:"low"`   // the range to expect on more such images
	High   float64 `json:"high"`
}

// ByClass is what a plain accuracy hides when some classes are rare.
type ByClass struct {
	Mean    *float64 `json:"mean"`    // of the classes' recalls (balanced accuracy); null: fewer than two have held-out images
	Margin  float64  `json:"margin"`  // to the far end of its 95% interval
	Classes int      `json:"classes"` // in the mean
	Rare    []Recall `json:"rare"`    // the rare classes, and those without held-out images; the weakest first

	// Low and High bound the mean over all classes with 95%, those without held-out images included.
	Low  float64 `json:"low,omitempty"`
	High float64 `json:"high,omitempty"`

	Leads   bool     `json:"leads,omitempty"`   // the job aims at the mean, so the classifier's Range and the verdict are about it
	Teacher *float64 `json:"teacher,omitempty"` // the mean of the teacher's head, if it Leads
}

// MeanLeads reports whether a classifier, which may be nil, is judged by its mean recall.
func (c *Classifier) MeanLeads() bool { return c != nil && c.ByClass != nil && c.ByClass.Leads }

// SideMean returns the figures by class if their mean is known, but stands only beside the accuracy. Otherwise it returns nil.
func (c *Classifier) SideMean() *ByClass {
	if b := c.ByClass; b != nil && b.Mean != nil && !b.Leads {
		return b
	}
	return nil
}

// Leading returns the classifier with the figures that it is judged by. If MeanLeads, its accuracies are mean recalls, or nil where these are not known.
func (c *Classifier) Leading() *Classifier {
	if !c.MeanLeads() {
		return c
	}
	l, b := *c, c.ByClass
	l.Accuracy, l.Margin, l.Teacher, l.Untrained, l.Guessing = b.Mean, b.Margin, b.Teacher, nil, new(1/float64(b.Classes))
	return &l
}

// Recall counts the held-out images of a class, and those of them that are classified correctly.
type Recall struct {
	Class string `json:"class"`
	Right int    `json:"right"`
	Of    int    `json:"of"`
}

// Range is the accuracy to expect on new images.
type Range struct {
	Low      float64 `json:"low"`
	High     float64 `json:"high"`
	InSeries bool    `json:"in_series"`         // The images come in series. Without Familiar, Low is for new scenes, and High for images like these.
	AtHome   bool    `json:"at_home,omitempty"` // the job has sites too, of which the range says nothing

	// Familiar has the range on more images of the learned series or groups, if these score clearly higher. Low and High are then both for new ones.
	Familiar *Familiar `json:"familiar,omitempty"`

	SameScenes bool `json:"same_scenes,omitempty"` // the held-out images are of scenes that were learned, and nothing says how new ones fare
	SameGroups bool `json:"same_groups,omitempty"` // likewise, for the user's groups
	MeanRecall bool `json:"mean_recall,omitempty"` // the range is that of the mean over the classes, and not of the accuracy
}

// Text is the range for a reader.
func (r *Range) Text() string {
	low, high, where := 100*r.Low, 100*r.High, "like these"
	if r.AtHome {
		where = "from home"
	}
	expect, from := "expect ", "expect from "
	if r.MeanRecall {
		expect, from = "expect a mean recall of ", "expect a mean recall from "
	}
	switch {
	case r.SameScenes:
		return expect + fmt.Sprintf("%.0f%% to %.0f%% on more images of the same scenes", low, high)
	case r.SameGroups:
		return expect + fmt.Sprintf("%.0f%% to %.0f%% on more images of the same groups", low, high)
	case r.Familiar != nil:
		return expect + fmt.Sprintf("%.0f%% to %.0f%% on new scenes, and %.0f%% to %.0f%% on more images of the learned ones", low, high, 100*r.Familiar.Low, 100*r.Familiar.High)
	case r.InSeries:
		return from + fmt.Sprintf("%.0f%% on new scenes to %.0f%% on images %s", low, high, where)
	}
	return expect + fmt.Sprintf("%.0f%% to %.0f%% on new images %s", low, high, where)
}

// CrossValidation has the accuracies of heads on the features of networks that have not learned the labels.
type CrossValidation struct {
	Labels    int     `json:"labels"`
	Teacher   float64 `json:"teacher"`
	Untrained float64 `json:"untrained"` // the student before its first step

	MeanRecall bool `json:"mean_recall,omitempty"` // those two are means over the classes

	Learned float64 `json:"learned"` // share of the labels that the trained student gets right, which is not accuracy

	// Agreement is the share of Compared unlabelled held-out images for which the student gives the answer of the teacher's head.
	Agreement float64 `json:"agreement,omitempty"`
	Compared  int     `json:"compared,omitempty"` // 0: none were held out
}

// Text is the accuracy for a reader; "" without one.
func (c *Classifier) Text() string {
	if c == nil || c.Accuracy == nil {
		return ""
	}
	return fmt.Sprintf("%.1f%% ± %s", 100**c.Accuracy, plural.Count(int(math.Ceil(100*c.Margin-1e-9)), "point"))
}

// The sources of a Classifier.
const (
	OwnClassifier  = "own"  // the student's logits
	HeadClassifier = "head" // head.safetensors next to the student
)

// Verdict says in words what a run's figures mean, and what to do next.
type Verdict struct {
	State string `json:"state"` // one of the States

	// Compared are the classifier's peers (guessing, untrained, teacher), each with better, alike or worse.
	Compared map[string]string `json:"compared"`

	Findings []string    `json:"findings"`          // sentences, the most important first
	Brief    []string    `json:"brief,omitempty"`   // the same without the accuracies of the student and its peers
	Caveats  []string    `json:"caveats,omitempty"` // those of them without which the figures would mislead
	Next     []string    `json:"next"`              // what to try, the most promising first
	Actions  []Action    `json:"actions,omitempty"` // those of Next that a page can offer
	Confused []Confusion `json:"confused"`          // the pairs of classes that are confused most

	MissingClasses []string `json:"missing_classes"` // of the held-out images, which the training images lack
	KnownImages    int      `json:"known_images"`    // held-out images that are training images, too, and do not count
	Mistakes       string   `json:"mistakes"`        // a sheet of the worst mistakes; "": none was drawn
}

// Text is the verdict for a reader: a paragraph a finding, and a list of what to try.
func (v *Verdict) Text() string {
	var b strings.Builder
	for _, f := range v.Findings {
		fmt.Fprintln(&b, f)
	}
	if len(v.Next) > 0 {
		fmt.Fprintln(&b, "\nWhat to try next:")
	}
	for _, n := range v.Next {
		fmt.Fprintln(&b, "  - "+n)
	}
	return b.String()
}

// Action is something to try, in words without a command.
type Action struct {
	Action string `json:"action"` // ActionTrain and its like
	Text   string `json:"text"`
}

// ViewsCommand stands in a Verdict's Next for the command that draws the views. A reader who knows the job's file can fill that in.
const ViewsCommand = "coordinator views JOB.yaml"

// The actions.
const (
	ActionPictures = "pictures" // more of them
	ActionTrain    = "train"    // on from this student
	ActionKnown    = "known"    // start from weights that have seen millions of images
)

// The states of a student after its training.
const (
	StateUnknown     = "unknown"     // there is nothing to decide by
	StateFailed      = "failed"      // no better than guessing, or worse than before its training
	StateLearning    = "learning"    // it does not know its training images yet
	StateOverfitting = "overfitting" // it knows its training images much better than new ones
	StateSettled     = "settled"     // neither
)

// Confusion is a class that is taken for another one.
type Confusion struct {
	Class    string `json:"class"`
	TakenFor string `json:"taken_for"`
	Images   int    `json:"images"`
	Of       int    `json:"of"` // held-out images of the class
}

// Neighbours says how many of an image's nearest neighbours by the teacher's features are also nearest by the student's, on average.
type Neighbours struct {
	Of        int     `json:"of"`        // neighbours of each image
	Untrained float64 `json:"untrained"` // of these, found by the student before its first step
	Student   float64 `json:"student"`   // found by the trained student
	Queries   int     `json:"queries"`   // images in the average
	Among     int     `json:"among"`     // images that were searched, including the queries
	HeldOut   bool    `json:"held_out"`  // the queries are from dataset.test; otherwise they are training images
}

// Text is the comparison for a reader.
func (n *Neighbours) Text() string {
	queries := plural.Count(n.Queries, "training image")
	if n.HeldOut {
		queries = fmt.Sprintf("%s among %d", plural.Count(n.Queries, "held-out image"), n.Among)
	}
	return fmt.Sprintf("the student finds %.1f of the teacher's %d nearest neighbours; before training, %.1f (%s)", n.Student, n.Of, n.Untrained, queries)
}

// Costs are those of a run's networks.
type Costs struct {
	Student *Cost `json:"student"`
	Teacher *Cost `json:"teacher,omitempty"` // nil: there is none, or it was not measured
}

// Cost is what a network takes where it is used.
type Cost struct {
	Megabytes    float64 `json:"megabytes"`      // of its weights, as they are stored
	Milliseconds float64 `json:"milliseconds"`   // for one image with one thread, on the machine of the evaluation, without decoding
	Int8         bool    `json:"int8,omitempty"` // it was timed with quantized weights

	// Of a student that computes in integers, at most:
	Flash int `json:"flash_bytes,omitempty"` // of its model.tflite
	RAM   int `json:"ram_bytes,omitempty"`   // of its arena in TFLite Micro
}
