// Package task defines what differs between the kinds of answer that a student can learn, such as one class per image.
//
// Each task is a package below this one, and package tasks lists them. The roles of a [Task] follow an image from its label to its prediction.
package task

import (
	"context"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/fewshot"
	"pupil/internal/net/graph"
	"pupil/loss"
)

// Task is a kind of answer. It has no state, and is safe for concurrent use.
type Task interface {
	// Name is the value of the key "task" in jobs, manifests and a student's config.json.
	Name() string

	Traits() Traits

	// Read finds the images and labels at a place. It fails if the labels belong to another task.
	Read(ctx context.Context, place Place) (dataset.Parts, error)

	Student
	Predictor
	Grader
}

// Place is where a user has images, with what the user has said about their labels. intake.Place is one.
type Place interface {
	// Task and Classes are those that the user has named, if any.
	Task() string
	Classes() []string

	// Labelled finds the images with their labels for a task. "" stands for the user's.
	Labelled(ctx context.Context, task string) (dataset.Parts, error)

	// Images finds the images for a task that reads their labels itself. Only those that are packed for the task have their targets already.
	Images(ctx context.Context, task string) (dataset.Parts, error)
}

// Pooled is a Task whose logits follow from an image's pooled features. Any other one is dense, and implements scene.Task.
type Pooled interface {
	Task
	Teacher

	// Readout returns the operations that turn the logits into the outputs of an exported file; see encode.Readout. The calibration may be nil.
	Readout(names []string, c Calibration) *graph.Graph

	// Follow returns the sample with the Label and Target that hold for a view of it. Training calls it for every image of every step.
	Follow(s dataset.Sample, v View) (dataset.Sample, error)
}

// View is the student's augmented view of one image.
type View struct {
	Views *augment.Views
	Image *augment.Image
	Key   augment.Key
}

// Locate maps a point of the image to the view; see augment.Views.Locate.
func (v View) Locate(x, y float64) (float64, float64) { return v.Views.Locate(v.Image, v.Key, x, y) }

// Teacher turns a teacher's features into answers for the student to imitate. Every worker must get the same bits from it.
type Teacher interface {
	// FitHead fits a head to the features in p. Their row i belongs to the dataset's image images[i].
	FitHead(ctx context.Context, d *dataset.Dataset, images []int, p fewshot.Problem) (*Head, error)

	// Blend writes the teacher's logits for an image that is mixed with a share of another, given the head's answers for both.
	Blend(logits, own, other []float32, share float64)
}

// Head is a linear layer on a teacher's features, with its answers for a whole dataset.
type Head struct {
	fewshot.Head
	Assigned  [][]int   // for each logit, the unlabelled images that it claims, most confident first
	Validated []Example // of a Targeted task: the labelled images, each as a head that was fitted without it sees it
}

// Student defines a student's outputs and how they are trained.
type Student interface {
	// Logits names the outputs of the student's last layer, for a dataset.
	Logits(m dataset.Manifest) []string

	// Term fits one of the job's loss terms to a dataset, or says why it does not suit the task.
	Term(ctx context.Context, d *dataset.Dataset, t Term) (loss.Config, error)

	// Export describes the outputs of an exported file. The calibration may be nil.
	Export(names []string, c Calibration) Export
}

// Term is a loss term as a job gives it.
type Term struct {
	loss.Config
	Logits  bool    // it applies to the logits, not to features
	Width   int     // of the student's output that it applies to
	Balance float64 // how much more rare labels count, from 0 to 1

	Adjusted bool // the term gets the labels' frequencies as its LabelPrior
}

// Progress receives the reports of a piece of work. Its calls come one after the other.
type Progress interface {
	Set(done, total int)
	Close()
}
