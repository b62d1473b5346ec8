package recipe

import (
	"cmp"
	"math"
)

// This file holds what a job chooses differently for a student that runs in integers, or was cut to fit a chip.

// BudgetStride is that of the decoder of a Budgeted student.
const BudgetStride = 8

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
	if p := w.Pictures; share > 0 && w.Refit != "" {
		share += (1 - share) * float64(p.Held) / float64(p.Train+p.Held)
	}
	return 1 + extra*share*(1-teacher)
}

// LargestInput returns the shorter side beyond which more pixels are not worth a chip's memory, and the input's width over its height. Start must be set.
func (w Requirements) LargestInput() (side int, aspect float64) {
	switch b := newBrief(w); {
	case !b.squashes:
		side, _ = b.scale()
		return side, w.aspect()
	case !w.Start.Deep:
		return w.Start.Size, 1
	}
	return min(w.Start.Size, 224, max(128, w.Pictures.Side)), 1
}

// aspect is the job's student.aspect.
func (w Requirements) aspect() float64 {
	return math.Round(1000*min(max(cmp.Or(w.Pictures.Frame.Aspect, 1), 1.0/32), 32)) / 1000
}

// cutForChip reports whether the student, or the one that it continues, was cut to a budget.
func (w brief) cutForChip() bool {
	if p := w.Previous; p != nil && p.Job != nil {
		return w.imported && p.Job.Optimizer.Relative && !p.Job.Student.Replaces
	}
	return w.Budgeted || w.imported && w.Start.Decoder > 0
}

func (w *brief) forChip() {
	w.rate, w.slowInteger, w.writeOptimizer = chipRate, 2, (*Recipe).writeCutOptimizer
}
