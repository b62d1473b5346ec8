package scene

import (
	"context"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/base/random/elementary"
	"pupil/internal/data/dataset"
)

// closeUp is Compose for a view that one object fills in large part. Programs for cameras, such as Frigate, cut a square around whatever moves, and resize
// that to the detector's input. An object then arrives at any size from its usual one up to three quarters of that input.
func (c *Composer) closeUp(ctx context.Context, load Load, slot Slot, r *random.Stream, view []float32) (Scene, dataset.Sample, error) {
	const least, most = 0.25, 0.9 // of the view's side, that the object's longer side takes
	m := c.drawMotif(slot, r)
	p, err := c.picture(ctx, load, m.image, true)
	if err != nil {
		return nil, dataset.Sample{}, err
	}
	box, toImage := m.boxes[r.IntN(len(m.boxes))], c.pose(p, r)
	share := elementary.Exp(r.Uniform(elementary.Log(least), elementary.Log(most)))
	toImage = around(box, Whole, toImage.scaled(toImage.filling(box, Whole)/share), r)
	img := p.image
	if toImage.Rect(Whole).Width()*float64(img.Width) < float64(c.Strong.Config().Size)/2 { // the album has lost detail that a camera's region would have
		if _, img, err = load(ctx, m.image); err != nil {
			return nil, dataset.Sample{}, err
		}
	}
	canvas := c.canvas(p)
	paint(canvas, Whole, img, toImage, c.Plain.Background())
	slot.Key.View = augment.StudentView
	c.Strong.Apply(view, canvas, slot.Key)
	return Scene{p.piece(Whole, toImage)}, p.Sample, nil
}
