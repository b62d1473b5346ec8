package feed

import (
	"cmp"
	"context"
	"fmt"

	"pupil/augment"
	"pupil/internal/data/viewset"
	"pupil/internal/kernel"
	"pupil/internal/task/patches"
)

// window returns where the student's view of an image lies in the teacher's.
func (f *Feed) window(v viewset.View, img *augment.Image, key augment.Key) patches.Window {
	c := &f.config
	return patches.NewWindow(func(x, y float64) (inTeacher, inStudent [2]float64) {
		if !v.Plain() {
			return c.Stored.Locate(key, v, img, x, y)
		}
		inTeacher[0], inTeacher[1] = c.Patches.Plain.Locate(img, augment.Key{}, x, y)
		inStudent[0], inStudent[1] = c.Views.Locate(img, key, x, y)
		return inTeacher, inStudent
	})
}

// readPatches makes the teacher's features under each cell of the student's views Known.
func (f *Feed) readPatches(ctx context.Context, b *Batch) error {
	p := f.config.Patches
	maps, err := p.Read(ctx, b.stored)
	if err != nil {
		return fmt.Errorf("lane %d, step %d: read the teacher's patch features: %w", b.Lane, b.Step, err)
	}
	size, ws := p.Cells*p.Cells*p.Grid.Channels, new(kernel.Workspace)
	cells := make([]float32, len(b.stored)*size)
	for i, w := range b.windows {
		w.Sample(cells[i*size:][:size], p.Cells, maps[i*p.Grid.Len():][:p.Grid.Len()], p.Grid, ws)
	}
	if f.config.Stored == nil { // whose blends the teacher has seen itself
		cells = b.blended(cells)
	}
	b.Known = cmp.Or(b.Known, &Outputs{})
	b.Known.Pooled = cells
	return nil
}
