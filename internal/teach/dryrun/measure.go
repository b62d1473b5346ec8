package dryrun

import (
	"math"
	"time"

	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/net/blockwise"
)

// CostOf measures a network: the size of its weights in float32, and the shortest of a few runs on one image with one thread.
func CostOf(m *model.Model) (*wire.Cost, error) {
	const runs, warmUp, patience = 10, 20 * time.Millisecond, 3 * time.Second // enough for several runs of a large teacher
	compute, release, err := m.Trial()
	if err != nil {
		return nil, err
	}
	defer release()
	c := &wire.Cost{Milliseconds: math.Inf(1), Int8: m.Int8 || m.Config.Int8}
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
	began, used := time.Now(), system.ProcessorSeconds()
	run := 0
	for ; run < 2 || time.Since(began) < warmUp || run < runs && time.Since(began) < patience; run++ { // the first one builds the graph
		elapsed := system.Stopwatch()
		if err := compute(); err != nil {
			return nil, err
		}
		c.Milliseconds = min(c.Milliseconds, 1000*elapsed().Seconds())
	}
	// On a busy machine every run may have waited for a core. Processor time does not count that, but is too coarse to use otherwise.
	if mean := 1000 * (system.ProcessorSeconds() - used) / float64(run); mean > 0 && 2*mean < c.Milliseconds {
		c.Milliseconds = mean
	}
	return c, nil
}

// CostOfQuick returns the milliseconds that a student's quick student takes for an image.
func CostOfQuick(m *model.Model) (float64, error) {
	half, err := m.Halved()
	if err != nil {
		return 0, err
	}
	c, err := CostOf(half)
	if err != nil {
		return 0, err
	}
	return c.Milliseconds, nil
}
