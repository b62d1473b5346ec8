package model

import (
	"cmp"
	"context"
	"errors"

	"pupil/internal/kernel/vector"
	"pupil/internal/net/graph"
)

// streamPass is one of the ways in which a stream puts images through a network.
type streamPass struct {
	do     func(*computer, context.Context, *work) error // computes a batch
	batch  int                                           // most images in a batch
	cached bool                                          // the feature cache may keep the results
}

// passFor chooses the pass of a stream.
func (m *Model) passFor(c StreamConfig) (streamPass, error) {
	switch {
	case c.Dense && m.Detects():
		return streamPass{do: (*computer).detectAll, batch: 1, cached: true}, nil
	case c.Tiles > 0 && m.FindsOwn():
		return streamPass{do: (*computer).listAll, batch: 1, cached: true}, nil
	case c.Dense && m.Dense():
		return streamPass{do: (*computer).mapAll, batch: 1}, nil
	case c.Dense:
		return streamPass{}, errors.New("the model has no decoder")
	case m.Dense() && !c.Maps, m.decodesBoxes():
		return streamPass{}, m.CheckFeatures()
	case c.Faces != nil:
		return streamPass{do: (*computer).findAll, batch: 1}, nil
	}
	return streamPass{do: (*computer).poolAll, batch: cmp.Or(c.Batch, m.Batch()), cached: c.Explain == nil && c.quick == nil}, nil
}

// start makes the computer's runner, unless there is one.
func (c *computer) start(batch int) (err error) {
	if c.runner != nil {
		return nil
	}
	if c.config.quick != nil {
		c.runner = c.model.runner(batch)
	} else if c.runner, err = c.model.NewRunner(batch); err != nil {
		return err
	}
	if c.runner.threads = c.config.sharing; c.config.Maps || c.config.Dense {
		c.runner.also = []graph.Output{graph.FeatureMap}
	} else if c.config.Cells {
		c.runner.AddCells()
	}
	return nil
}

// takeRow moves the first row of some outputs to the end of a result's. A feature map replaces the other outputs.
func (m *Model) takeRow(to *Result, out *Outputs) {
	if len(out.maps) > 0 {
		row := vector.Next(&out.maps, m.MapLayout().Width)
		m.MapLayout().Round(row)
		to.Map = append(to.Map, row...)
		return
	}
	to.Pooled = append(to.Pooled, vector.Next(&out.Pooled, m.Network.Features())...)
	to.Logits = append(to.Logits, vector.Next(&out.Logits, m.Config.Outputs)...)
	to.Projection = append(to.Projection, vector.Next(&out.Projection, m.Config.Projection)...)
	to.Map = append(to.Map, vector.Next(&out.Cells, m.Grid().Coarse().Len())...)
}
