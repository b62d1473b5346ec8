package scene

import (
	"context"
	"fmt"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// A mosaic (Bochkovskiy et al., 2020) has four pieces of different images. Here each is cut around an object, so that few of a step's pixels go to
// background, and rare classes are in every batch.

// motif is the objects of one class in one image.
type motif struct {
	image, class int
	boxes        []target.Rect
}

// motifs are those of all training images, with the running sum of their weights.
type motifs struct {
	all  []motif
	sums []float64
}

// listMotifs weighs each motif by the root of the number of its objects, and each class by the root of the sum of its motifs' weights.
func (c *Composer) listMotifs() error {
	m, byClass := &c.motifs, make([]float64, len(c.Classes))
	for _, image := range c.showing {
		label, err := c.labelOf(image)
		if err != nil {
			return fmt.Errorf("the label of image %d: %w", image, err)
		}
		first := len(m.all)
		for class, box := range label.(Boxed).Boxes() {
			if i := slices.IndexFunc(m.all[first:], func(m motif) bool { return m.class == class }); i >= 0 {
				m.all[first+i].boxes = append(m.all[first+i].boxes, box)
			} else {
				m.all = append(m.all, motif{image, class, []target.Rect{box}})
			}
		}
	}
	weight := func(m motif) float64 { return math.Sqrt(float64(len(m.boxes))) }
	for _, motif := range m.all {
		byClass[motif.class] += weight(motif)
	}
	sum := 0.0
	for _, motif := range m.all {
		sum += weight(motif) / math.Sqrt(byClass[motif.class])
		m.sums = append(m.sums, sum)
	}
	return nil
}

func (c *Composer) labelOf(image int) (Label, error) {
	if c.Targets[image] == "" {
		return c.Taught[image], nil
	}
	return c.Task.Label(c.Targets[image], c.Classes)
}

// givesWay reports whether a mosaic or a close-up may take the place of an image. Held-out and unlabelled images are in no mosaic, so they keep their places.
func (c *Composer) givesWay(image int) bool {
	return c.motifs.all != nil && image < len(c.Targets) && (c.Targets[image] != "" || c.taught != nil)
}

// drawMotif draws by weight. If the images are too many to stay decoded, it draws from a pool that fits in memory, and that each step renews in part.
func (c *Composer) drawMotif(slot Slot, r *random.Stream) motif {
	const (
		bytesPerSquare = 4 // of the shorter side, in a colour image of 4:3
		renewed        = 4 // motifs in a step
	)
	if room := keptBytes / (bytesPerSquare * c.Resize * c.Resize); len(c.showing) > room {
		r = random.New(random.PurposeScene, slot.Key.Seed, math.MaxUint64, uint64(renewed*slot.Step+r.IntN(max(room/2, renewed))))
	}
	m := &c.motifs
	i, _ := slices.BinarySearch(m.sums, r.Float64()*m.sums[len(m.sums)-1])
	return m.all[i]
}

// mosaic is Compose for a mosaic.
func (c *Composer) mosaic(ctx context.Context, load Load, slot Slot, r *random.Stream, view []float32) (s Scene, first dataset.Sample, err error) {
	cells := float64(c.Strong.Config().Size / cell)
	seam := func() float64 { return math.Round(cells*r.Uniform(0.35, 0.65)) / cells }
	y, upper, lower := seam(), seam(), seam()
	var canvas *augment.Image
	for _, area := range []target.Rect{{0, 0, upper, y}, {upper, 0, 1, y}, {0, y, lower, 1}, {lower, y, 1, 1}} {
		m := c.drawMotif(slot, r)
		p, err := c.picture(ctx, load, m.image, true)
		if err != nil {
			return nil, first, err
		}
		if canvas == nil {
			canvas, first = c.canvas(p), p.Sample
		}
		toImage := c.frame(p, m.boxes[r.IntN(len(m.boxes))], area, r)
		paint(canvas, area, p.image, toImage, c.Plain.Background())
		s = append(s, p.piece(area, toImage))
	}
	slot.Key.View = augment.StudentView
	c.Strong.Apply(view, canvas, slot.Key)
	return s, first, nil
}

// frame draws a map from an area of the view to the surroundings of a box. A box that is too large for the area is reduced, at most by half.
func (c *Composer) frame(p *picture, box, area target.Rect, r *random.Stream) Transform {
	t := c.pose(p, r)
	return around(box, area, t.scaled(min(max(1, t.filling(box, area)), 2)), r)
}

// around shifts a map at random, so that an area of the view shows a box, and as little beyond the image as it can.
func around(box, area target.Rect, t Transform, r *random.Stream) Transform {
	shown := t.Rect(area)
	start := func(from, to, length float64) float64 {
		at := r.Uniform(min(from, to-length), max(from, to-length))
		return min(max(at, min(0, 1-length)), max(0, 1-length))
	}
	t.Shift = Point{start(box[0], box[2], shown.Width()) - shown[0], start(box[1], box[3], shown.Height()) - shown[1]}
	return t
}
