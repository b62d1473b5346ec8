package encode

import (
	"pupil/internal/net/anchor"
	"pupil/internal/net/graph"
)

// Names of the outputs of a network with a decoder.
const (
	Mask    = "mask"
	Boxes   = "boxes"
	Classes = "classes"
	Batch   = "batch"   // the image that a box is in
	Count   = "count"   // of the boxes
	YOLO    = "output0" // the only one of a file in the layout of YOLOv8
)

// Map says how the logits of a decoder become a file's outputs. Its zero value stands for a network without one.
type Map struct {
	Masks    bool // they are interpolated to the input's size, and become probabilities
	Detector *Detector
}

// Detector has the numbers by which package boxes decodes a map.
type Detector struct {
	Classes   int     `json:"-"`
	Unit      float32 `json:"unit"`      // of offsets and sizes, in cells
	Prior     float32 `json:"prior"`     // is added to the classes' logits
	Limit     float32 `json:"limit"`     // of the logarithm of a size, on either side of 0
	Overlap   float32 `json:"overlap"`   // the IoU above which the weaker of two boxes of a class is dropped
	Threshold float32 `json:"threshold"` // the score from which a file gives a box

	Thresholds []float32 `json:"thresholds,omitempty"` // by class, and none below Threshold; nil: all classes have that
}

// Layout is that of a map of some shape.
func (d *Detector) Layout(s graph.Shape) anchor.Layout { return anchor.ByChannels(s.C, d.Classes) }

// Table returns the size of a map's logits as a table.
func (d *Detector) Table(s graph.Shape) (anchors, width int) {
	width = d.Layout(s).Width(d.Classes)
	return s.Len() / width, width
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

// Table writes operations on tables of float32 that have a row for each anchor of a map.
type Table[T any] interface {
	Constant(width int, values ...float32) T // one row, or one for each anchor
	Columns(x T, from, to int) T
	Apply(f Function, in ...T) T
}

// Candidates are the boxes of all anchors, before suppression.
type Candidates[T any] struct {
	Low, High T // [anchors, 2]: the corners as y and x, in fractions of the image and within it
	Scores    T // [anchors, classes]; 0 for a box outside the image, or below its class's own threshold
}

// Grid has the places of a map's anchors, as y and x in fractions of the image.
type Grid[T any] struct {
	Centres T // [anchors, 2]
	Unit    T // likewise, or one row for all: the Detector's
}

// FixedGrid is the Grid of a map of some shape.
func FixedGrid[T any](t Table[T], d *Detector, s graph.Shape) Grid[T] {
	var centres, units []float32
	points := d.Layout(s).Points
	for cell := range s.H * s.W {
		for _, p := range points {
			row, column := p.In(cell/s.W, cell%s.W)
			rows, columns := float32(s.H*p.Split), float32(s.W*p.Split)
			centres, units = append(centres, (float32(row)+0.5)/rows, (float32(column)+0.5)/columns), append(units, d.Unit/rows, d.Unit/columns)
		}
	}
	if len(points) == 1 {
		units = units[:2]
	}
	return Grid[T]{t.Constant(2, centres...), t.Constant(2, units...)}
}

// Decode writes the operations that turn the logits of a map of some shape, as a table, into candidates.
func Decode[T any](t Table[T], d *Detector, logits T, s graph.Shape, g Grid[T]) (c Candidates[T]) {
	with := func(f Function, x T, row ...float32) T { return t.Apply(f, x, t.Constant(len(row), row...)) }
	clip := func(x T, low, high float32) T { return with(Min, with(Max, x, low), high) }
	classes := d.Classes
	centre := t.Apply(Add, t.Apply(Mul, t.Columns(logits, classes, classes+2), g.Unit), g.Centres)
	half := with(Mul, t.Apply(Mul, t.Apply(Exp, clip(t.Columns(logits, classes+2, classes+4), -d.Limit, d.Limit)), g.Unit), 0.5)
	c.Low, c.High = clip(t.Apply(Sub, centre, half), 0, 1), clip(t.Apply(Add, centre, half), 0, 1)

	const steep = 1e12 // makes 1 of any side or margin but 0
	sides := t.Apply(Sub, c.High, c.Low)
	inside := with(Min, with(Mul, t.Apply(Min, t.Columns(sides, 0, 1), t.Columns(sides, 1, 2)), steep), 1)
	c.Scores = t.Apply(Mul, t.Apply(Sigmoid, with(Add, t.Columns(logits, 0, classes), d.Prior)), inside)
	if d.Layout(s).Objectness {
		c.Scores = t.Apply(Mul, c.Scores, t.Apply(Sigmoid, t.Columns(logits, classes+4, classes+5)))
	}
	if d.Thresholds != nil { // the operators that suppress boxes take only one threshold
		c.Scores = t.Apply(Mul, c.Scores, with(Min, with(Mul, with(Max, with(Sub, c.Scores, d.Thresholds...), 0), steep), 1))
	}
	return c
}
