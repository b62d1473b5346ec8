// Package scene makes the views from which a student learns masks or boxes, and says what a task must provide to learn from them.
//
// A scene is a square crop of an image, with a piece of a labelled image pasted over it, a mosaic or a close-up. Labels stay in their image's coordinates, and each piece has the
// map that leads there. An image without a label gets a guess instead, from two teachers: the student's own averaged weights, which see a plain view of
// the same place and know where edges lie, and a head on a large network's patches, which knows what things are. A teacher that
// detects objects replaces both, and labels the image before the first step.
//
// A scene is a function of its key and its images. Products are rounded before they are added, so that it has the same bits on every processor.
package scene

import (
	"iter"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// Task is a dense kind of answer, which is learned from scenes. The names of its logits are those of the classes.
type Task interface {
	task.Task

	// Channels is the number of logits of a cell of a map with some stride.
	Channels(classes, stride int) int

	// Kinds is the number of things that a patch can show: the classes, and background if that is not one of them.
	Kinds(classes int) int

	// Label decodes an image's target.
	Label(target string, classes []string) (Label, error)

	// Criterion returns the loss of one lane.
	Criterion(s Settings) Criterion
}

// Detected is a Task whose teacher can be a detector, which labels images by itself.
type Detected interface {
	// Taught decodes a detector's answers. An image that it has not seen gets nil, and an object is doubtful below some confidence.
	Taught(answers []float32, images, classes int, confidence float64) []Taught
}

// Taught is a Label that a detector gave.
type Taught interface {
	Label

	// Empty reports whether the image has no sure object.
	Empty() bool
}

// Label is what a person has marked in an image. It is immutable.
type Label interface {
	// Spot draws a class that the image shows, and then a place where it does.
	Spot(r *random.Stream) Point

	// Shares returns how much of each patch of a square grid is of each kind, [grid, grid, kinds]. What is unknown counts for none.
	Shares(grid int) []float32

	// Bytes is its memory.
	Bytes() int
}

// Boxed is a Label of separate objects, around which the pieces of a mosaic are cut.
type Boxed interface {
	// Boxes yields the class and the box of each sure object.
	Boxes() iter.Seq2[int, target.Rect]
}

// Settings are what a job says about a criterion.
type Settings struct {
	ClassWeights []float64 // nil: all 1
	Confidence   float64   // below which a guess is left out of the loss
	Trust        float64   // the teacher's say in a guess, from 0 to 1
	Detected     bool      // the guesses are a detector's labels
	Aligned      bool      // an object is assigned to cells by the student's own boxes
	Stride       int       // of the student's map
}

// Criterion compares a student's maps with the labels and guesses of some scenes. It is not safe for concurrent use.
type Criterion interface {
	// Evaluate returns the mean loss of each part, and writes the gradient of their sum with some weights, in the layout of the logits.
	Evaluate(scenes []Scene, logits []task.Map, gradient []float32, weights Parts) Parts
}

// Parts has a number for the labelled pieces of some scenes, and one for the guessed ones.
type Parts struct{ Labelled, Guessed float64 }

// Scene is one view of the student's: a piece that fills it, which a second one may partly cover, or the four pieces of a mosaic. Only a piece that fills the
// view can lack a label.
type Scene []Piece

// Piece is a part of a scene that shows one image. Coordinates are fractions of a view or an image, from the top left.
type Piece struct {
	Area    target.Rect // in the view; its edges are those of the cells of any decoder
	ToImage Transform
	Label   Label     // nil: the image has none
	Taught  bool      // the Label is a detector's
	Answers *task.Map // the teacher's log-probabilities of the kinds, over the whole image; nil: there is no teacher

	// Without a label:
	ToPlain Transform // from the view to the plain one
	Guess   *task.Map // the averaged student's logits for that; the trainer sets it
}

// Guessed reports whether the piece lacks a person's label.
func (p *Piece) Guessed() bool { return p.Label == nil || p.Taught }

// At returns the piece that shows at a point of the view.
func (s Scene) At(p Point) *Piece {
	i := len(s) - 1
	for i > 0 && !p.In(s[i].Area) {
		i--
	}
	return &s[i]
}
