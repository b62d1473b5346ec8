// Package objective says which outputs of the two networks a job's loss compares, for the code that opens a job and the loop that trains it.
package objective

import (
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	nettrain "pupil/internal/net/train"
	"pupil/internal/task/scene"
)

// Head names the outputs that a head of the loss compares. Heads have different student's outputs.
// The teacher's FeatureMap goes with the student's ProjectedMap, to whose grid it is pooled; no other head can then have its Pooled features.
type Head struct{ Teacher, Student graph.Output }

// Positions is the head's loss.Head.Positions.
func (h Head) Positions(student *nn.Network) int {
	side := nettrain.Side(student.Graph(), h.Student)
	return side * side
}

// Scenes is what a job for masks or boxes needs besides its Loss, whose first head is SampledCells of the student's map. If the student
// has a projection, a second head compares as many cells of that with the last channels of the teacher's answers.
type Scenes struct {
	Criterion         func() scene.Criterion
	Labelled, Guessed int  // the terms of the Loss that are the criterion's parts; -1: there is none
	Classes           int  // the first logits of a cell, which are the head
	Taught            bool // a term compares the head with the teacher's answers
}

// The loss's head has SampledCells of a map, in an even grid with this side.
const (
	SampledSide  = 16
	SampledCells = SampledSide * SampledSide
)
