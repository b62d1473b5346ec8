package student

import (
	"cmp"
	"context"
	"math"
	"time"

	"pupil/augment"
	"pupil/internal/base/system"
	"pupil/internal/job/wire"
	"pupil/internal/net/blockwise"
)

// Cost measures the network: the size of its weights in float32, and the shortest of a few runs on one image with one thread.
func (m *Model) Cost() (*wire.Cost, error) {
	const runs, warmUp, patience = 10, 20 * time.Millisecond, 3 * time.Second // enough for several runs of a large teacher
	compute, release, err := m.trial()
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
		if c.Flash, c.RAM, err = Footprint(m.Config); err != nil {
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

// trial returns a function that computes a blank image. That of a Dense model has the usual proportions.
func (m *Model) trial() (compute func() error, release func(), err error) {
	if m.Dense() {
		aspect, shorter := cmp.Or(m.Config.Aspect, 1), float64(m.shorterSide())
		width, height := int(shorter*max(1, aspect)), int(shorter*max(1, 1/aspect))
		blank := &augment.Image{Width: width, Height: height, Channels: m.Config.Channels, Pix: make([]uint8, width*height*m.Config.Channels)}
		s, mapper := &Scene{pixels: blank, width: width, height: height}, m.NewMapper()
		return func() error {
			_, err := mapper.Map(context.Background(), s)
			return err
		}, mapper.Close, m.plan(s)
	}
	runner, err := m.NewRunner(1)
	if err != nil {
		return nil, nil, err
	}
	image := make([]float32, m.view.Len())
	return func() error {
		_, err := runner.Run(image)
		return err
	}, runner.Close, nil
}

// costs measures the trained student, and the teacher if the two are compared. A dense student is not compared with its teacher.
func (e *evaluation) costs(trained *Model) (c *wire.Costs, err error) {
	c = &wire.Costs{}
	if c.Student, err = trained.Cost(); err != nil || e.job.Teacher == nil || !e.job.Spec.Evaluate.Baselines || trained.Dense() {
		return c, err
	}
	teacher, err := e.openTeacher()
	if err != nil {
		return nil, err
	}
	if c.Teacher, err = teacher.Cost(); err != nil || e.job.Second == nil {
		return c, err
	}
	return c, e.addSecondCost(c.Teacher)
}
