package local

import (
	"cmp"
	"math"
	"slices"

	"pupil/coordinator/control"
	"pupil/internal/evaluate"
)

// communication is that of workers which have reported where their time went, nil if fewer than two have.
func communication(workers []control.WorkerStatus) *evaluate.Communication {
	workers = slices.DeleteFunc(slices.Clone(workers), func(w control.WorkerStatus) bool { return w.Timed == 0 || w.Rank < 0 })
	if len(workers) < 2 {
		return nil
	}
	slices.SortFunc(workers, func(a, b control.WorkerStatus) int { return cmp.Compare(a.Rank, b.Rank) })
	c := &evaluate.Communication{}
	least := math.Inf(1)
	for _, w := range workers {
		mean := w.Total.Mean(w.Timed)
		c.Workers = append(c.Workers, evaluate.WorkerTimes{Worker: w.ID, Steps: w.Timed, Times: mean, Hidden: mean.Hidden()})
		if mean.Exposed < least {
			least, c.Hidden = mean.Exposed, mean.Hidden()
		}
	}
	return c
}
