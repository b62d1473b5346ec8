package encode

import "pupil/internal/net/graph"

// Names of the outputs of a network with a decoder.
const (
	Mask    = "mask"
	Boxes   = "boxes"
	Classes = "classes"
	Batch   = "batch" // the image that a box is in
	Count   = "count" // of the boxes
)

// Map says how the logits of a decoder become a file's outputs. Its zero value stands for a network without one.
type Map struct {
	Masks    bool // they are interpolated to the input's size, and become probabilities
	Detector *Detector
}

// Detector has the numbers by which package boxes decodes a map.
type Detector struct {
	Unit      float32 `json:"unit"`      // of offsets and sizes, in cells
	Prior     float32 `json:"prior"`     // is added to the classes' logits
	Limit     float32 `json:"limit"`     // of the logarithm of a size, on either side of 0
	Overlap   float32 `json:"overlap"`   // the IoU above which the weaker of two boxes of a class is dropped
	Threshold float32 `json:"threshold"` // the score from which a file gives a box

	Thresholds []float32 `json:"thresholds,omitempty"` // by class, and none below Threshold; nil: all classes have that
}

// Function is an operation on each element, by its name in ONNX.
type Function string

// The functions. Those of two tensors broadcast the second.
const (
	Add     Function = "Add"
	Sub     Function = "Sub"
	Mul     Function = "Mul"
	Min     Function = "Min"
	Max     Function = "Max"
	Exp     Function = "Exp"
	Sigmoid Function = "Sigmoid"
)

// Table writes operations on tables of float32 that have a row for each cell of a map.
type Table[T any] interface {
	Constant(width int, values ...float32) T // one row, or one for each cell
	Columns(x T, from, to int) T
	Apply(f Function, in ...T) T
}

// Candidates are the boxes of all cells, before suppression.
type Candidates[T any] struct {
	Low, High T // [cells, 2]: the corners as y and x, in fractions of the image and within it
	Scores    T // [cells, classes]; 0 for a box outside the image, or below its class's own threshold
}

// Grid has the places of a map's cells, as y and x in fractions of the image.
type Grid[T any] struct {
	Centres T // [cells, 2]
	Unit    T // [2]: the Detector's
}

// FixedGrid is the Grid of a map of some shape.
func FixedGrid[T any](t Table[T], d *Detector, s graph.Shape) Grid[T] {
	var centres []float32
	for cell := range s.H * s.W {
		centres = append(centres, (float32(cell/s.W)+0.5)/float32(s.H), (float32(cell%s.W)+0.5)/float32(s.W))
	}
	return Grid[T]{t.Constant(2, centres...), t.Constant(2, d.Unit/float32(s.H), d.Unit/float32(s.W))}
}

// Decode writes the operations that turn logits of some channels, as a table, into candidates.
func Decode[T any](t Table[T], d *Detector, logits T, channels int, g Grid[T]) (c Candidates[T]) {
	with := func(f Function, x T, row ...float32) T { return t.Apply(f, x, t.Constant(len(row), row...)) }
	clip := func(x T, low, high float32) T { return with(Min, with(Max, x, low), high) }
	classes := channels - 4
	centre := t.Apply(Add, t.Apply(Mul, t.Columns(logits, classes, classes+2), g.Unit), g.Centres)
	half := with(Mul, t.Apply(Mul, t.Apply(Exp, clip(t.Columns(logits, classes+2, channels), -d.Limit, d.Limit)), g.Unit), 0.5)
	c.Low, c.High = clip(t.Apply(Sub, centre, half), 0, 1), clip(t.Apply(Add, centre, half), 0, 1)

	const steep = 1e12 // makes 1 of any side or margin but 0
	sides := t.Apply(Sub, c.High, c.Low)
	inside := with(Min, with(Mul, t.Apply(Min, t.Columns(sides, 0, 1), t.Columns(sides, 1, 2)), steep), 1)
	c.Scores = t.Apply(Mul, t.Apply(Sigmoid, with(Add, t.Columns(logits, 0, classes), d.Prior)), inside)
	if d.Thresholds != nil { // the operators that suppress boxes take only one threshold
		c.Scores = t.Apply(Mul, c.Scores, with(Min, with(Mul, with(Max, with(Sub, c.Scores, d.Thresholds...), 0), steep), 1))
	}
	return c
}
