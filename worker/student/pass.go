package student

import (
	"cmp"
	"context"
	"errors"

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
	case c.Dense && m.detects():
		return streamPass{do: (*computer).detectAll, batch: 1, cached: true}, nil
	case c.tiles > 0 && m.findsOwn():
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
	return streamPass{do: (*computer).poolAll, batch: cmp.Or(c.Batch, m.Batch()), cached: c.Explain == nil}, nil
}

// start makes the computer's runner, unless there is one.
func (c *computer) start(batch int) (err error) {
	if c.runner != nil {
		return nil
	}
	if c.runner, err = c.model.NewRunner(batch); err != nil {
		return err
	}
	if c.runner.threads = c.config.sharing; c.config.Maps || c.config.Dense {
		c.runner.also = []graph.Output{graph.FeatureMap}
	} else if c.config.cells {
		c.runner.addCells()
	}
	return nil
}

// takeRow moves the first row of some outputs to the end of a result's. A feature map replaces the other outputs.
func (m *Model) takeRow(to *Result, out *Outputs) {
	if len(out.maps) > 0 {
		row := next(&out.maps, m.mapLayout().Width)
		m.mapLayout().Round(row)
		to.Map = append(to.Map, row...)
		return
	}
	to.Pooled = append(to.Pooled, next(&out.Pooled, m.Network.Features())...)
	to.Logits = append(to.Logits, next(&out.Logits, m.Config.Outputs)...)
	to.Projection = append(to.Projection, next(&out.Projection, m.Config.Projection)...)
	to.Map = append(to.Map, next(&out.cells, m.grid().Coarse().Len())...)
}
