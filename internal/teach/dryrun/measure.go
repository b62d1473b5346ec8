package dryrun

import (
	"math"
	"slices"
	"time"

	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/blockwise"
)

// CostOf measures a network: the size of its weights in float32, and its Milliseconds.
func CostOf(m *model.Model) (*wire.Cost, error) {
	times, err := Milliseconds(m)
	if err != nil {
		return nil, err
	}
	c := &wire.Cost{Milliseconds: times[0], Int8: m.Quantized()}
	for _, l := range m.Network.Layers() {
		c.Megabytes += 4 * float64(l.Parameters) / 1e6
	}
	if m.Config.Int8 {
		for _, p := range m.Network.Graph().Fixed {
			c.Megabytes -= float64(blockwise.Saved(p.Name, p.Shape)) / 1e6
		}
	}
	if m.State.Ranges != nil {
		if c.Flash, c.RAM, err = model.Footprint(m.Config); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Milliseconds returns the shortest of a few runs of each network, on one image with one thread. They take turns, so that their ratios hold on a busy machine.
func Milliseconds(models ...*model.Model) ([]float64, error) {
	const runs, warmUp, patience = 10, 20 * time.Millisecond, 3 * time.Second // enough for several runs of a large teacher
	var computes []func() error
	for _, m := range models {
		compute, release, err := m.Trial()
		if err != nil {
			return nil, err
		}
		defer release()
		computes = append(computes, compute)
	}
	shortest, used, run := slices.Repeat([]float64{math.Inf(1)}, len(models)), make([]float64, len(models)), 0
	for began := time.Now(); run < 2 || time.Since(began) < warmUp || run < runs && time.Since(began) < patience; run++ { // the first one builds the graph
		for i, compute := range computes {
			before, elapsed := system.ProcessorSeconds(), system.Stopwatch()
			if err := compute(); err != nil {
				return nil, err
			}
			shortest[i] = min(shortest[i], 1000*elapsed().Seconds())
			used[i] += system.ProcessorSeconds() - before
		}
	}
	// On a busy machine every run may have waited for a core. Processor time does not count that, but is too coarse to use otherwise.
	for i, seconds := range used {
		if mean := 1000 * seconds / float64(run); mean > 0 && 2*mean < shortest[i] {
			shortest[i] = mean
		}
	}
	return shortest, nil
}

// CostOfQuick returns the milliseconds that a student's quick student takes for an image.
func CostOfQuick(m *model.Model) (float64, error) {
	half, err := m.Halved()
	if err != nil {
		return 0, err
	}
	times, err := Milliseconds(half)
	if err != nil {
		return 0, err
	}
	return times[0], nil
}
