package scene

import (
	"context"
	"fmt"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/base/random/elementary"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
)

// Config says how a job's scenes are drawn.
type Config struct {
	Task    Task
	Classes []string
	Targets []string  // of the training images
	Answers []float32 // the teacher's log-probabilities for these, [images, Grid, Grid, kinds]; nil: there is none
	Grid    int
	Taught  []Taught // a detector's labels for the training images, in place of Answers
	Alone   int      // the first steps, in which the loss learns nothing from unlabelled images, so that labelled ones take their places

	Strong, Plain *augment.Pipeline // which leave the geometry alone
	Resize        int               // the pixels of an image's shorter side, at a zoom of 1
	Zoom          float64           // the largest factor on that, and the inverse of the smallest; 0: 1
	Flip          float64           // probability
	Turn          bool              // images have no top: they are also turned by right angles
	Paste         float64           // probability that a piece is pasted
	Mosaic        float64           // probability that a mosaic takes the place of a labelled image
	MosaicSteps   int               // the first steps, which alone have mosaics; 0: all
	CloseUp       float64           // probability that a close-up takes its place
}

// Load returns an image by its number in the job's order.
type Load func(ctx context.Context, number int) (dataset.Sample, *augment.Image, error)

// Composer draws scenes. It is safe for concurrent use.
type Composer struct {
	Config
	labelled []int  // of the training images
	taught   []int  // those that have a detector's label
	showing  []int  // those that are labelled, or in which it is sure of an object
	motifs   motifs // of mosaics and close-ups
	kept     album
}

// New returns a Composer, or an error if no image has a label.
func New(c Config) (*Composer, error) {
	composer := &Composer{Config: c}
	for number, target := range c.Targets {
		switch {
		case target != "":
			composer.labelled, composer.showing = append(composer.labelled, number), append(composer.showing, number)
		case c.Taught != nil && c.Taught[number] != nil:
			if composer.taught = append(composer.taught, number); !c.Taught[number].Empty() {
				composer.showing = append(composer.showing, number)
			}
		}
	}
	if len(composer.showing) == 0 {
		return nil, fmt.Errorf("no image has %s; annotate a few", c.Task.Name())
	}
	if c.Mosaic+c.CloseUp > 0 {
		if err := composer.listMotifs(); err != nil {
			return nil, err
		}
	}
	return composer, nil
}

// Slot is a place in a batch.
type Slot struct {
	Key          augment.Key
	Step         int
	Index        int // in the lane's batch
	Number, Next int // the images that the job's order has there, and after it
}

// Compose writes the student's view of a slot. If the scene has no label it also writes the plain view. The sample is that of its first piece.
func (c *Composer) Compose(ctx context.Context, load Load, slot Slot, view, plain []float32) (Scene, dataset.Sample, error) {
	r := random.New(random.PurposeScene, slot.Key.Seed, slot.Key.Epoch, slot.Key.Sample)
	first, second := c.choose(slot, r)
	if c.givesWay(first) {
		switch kind := r.Float64(); {
		case kind < c.Mosaic && (c.MosaicSteps == 0 || slot.Step < c.MosaicSteps):
			return c.mosaic(ctx, load, slot, r, view)
		case kind >= 1-c.CloseUp:
			return c.closeUp(ctx, load, slot, r, view)
		}
	}
	back, err := c.picture(ctx, load, first, false)
	if err != nil {
		return nil, dataset.Sample{}, err
	}
	canvas := c.canvas(back)
	s := Scene{c.place(back, Whole, back.label != nil && r.Float64() < 0.5, r)}
	if back.label == nil {
		toImage := c.plainOf(back, s[0].ToImage)
		s[0].ToPlain = s[0].ToImage.then(toImage.Inverse())
		paint(canvas, Whole, back.image, toImage, c.Plain.Background())
		c.Plain.Apply(plain, canvas, slot.Key)
	}
	paint(canvas, Whole, back.image, s[0].ToImage, c.Plain.Background())
	if r.Float64() < c.Paste {
		front, err := c.picture(ctx, load, second, false)
		if err != nil {
			return nil, dataset.Sample{}, err
		}
		s = append(s, c.place(front, drawArea(canvas.Width, r), true, r))
		paint(canvas, s[1].Area, front.image, s[1].ToImage, c.Plain.Background())
	}
	slot.Key.View = augment.StudentView
	c.Strong.Apply(view, canvas, slot.Key)
	return s, back.Sample, nil
}

// canvas returns a blank view with the channels of a picture.
func (c *Composer) canvas(p *picture) *augment.Image {
	size, channels := c.Strong.Config().Size, p.image.Channels
	return &augment.Image{Width: size, Height: size, Channels: channels, Pix: make([]uint8, size*size*channels)}
}

// choose returns the image of a slot, and the one to paste. Without a detector, at least every other slot has a labelled one. Where it can, it follows the
// job's order, whose images are fetched ahead.
func (c *Composer) choose(slot Slot, r *random.Stream) (first, second int) {
	const annotated = 0.1 // of the slots, at least, beside a detector's labels
	unlabelled := func(number int) bool { return number < len(c.Targets) && c.Targets[number] == "" }
	draw := func(from []int) int { return from[r.IntN(len(from))] }
	switch first, second = slot.Number, slot.Next; {
	case !unlabelled(first):
	case c.taught == nil && (slot.Index%2 == 0 || slot.Step < c.Alone):
		first = draw(c.labelled)
	case c.taught == nil:
	case c.labelled != nil && (r.Float64() < annotated || slot.Step < c.Alone):
		first = draw(c.labelled)
	case c.Taught[first] == nil:
		first = draw(c.taught)
	}
	if unlabelled(second) && (c.taught == nil || c.Taught[second] == nil || c.Taught[second].Empty()) {
		second = draw(c.showing)
	}
	return first, second
}

// span returns the part of an image's width and height that a view shows at a zoom of 1.
func (c *Composer) span(p *picture) Point {
	pixels := float64(c.Strong.Config().Size*min(p.image.Width, p.image.Height)) / float64(c.Resize)
	return Point{pixels / float64(p.image.Width), pixels / float64(p.image.Height)}
}

// place draws what of an image shows in an area of the view: anything, or the surroundings of something labelled.
func (c *Composer) place(p *picture, area target.Rect, aimed bool, r *random.Stream) Piece {
	t, spot := c.pose(p, r), Point{r.Float64(), r.Float64()}
	if aimed {
		spot = p.label.Spot(r)
	}
	shown := t.Rect(area)
	t.Shift = Point{position(spot.X, shown.Width(), r) - shown[0], position(spot.Y, shown.Height(), r) - shown[1]}
	return p.piece(area, t)
}

// pose draws how an image is zoomed, flipped and turned.
func (c *Composer) pose(p *picture, r *random.Stream) Transform {
	const stretch = 0.3 // of the zoom, for each axis alone
	most := elementary.Log(max(c.Zoom, 1))
	zoom, ratio := r.Uniform(-most, most), float64(stretch*r.Uniform(-most, most))
	t := Transform{Scale: c.span(p)}
	t.Scale.X *= elementary.Exp(ratio - zoom)
	t.Scale.Y *= elementary.Exp(-ratio - zoom)
	if r.Float64() < c.Flip {
		t.Scale.X = -t.Scale.X
	}
	if c.Turn && r.IntN(2) == 1 { // by half
		t.Scale = Point{-t.Scale.X, -t.Scale.Y}
	}
	if t.Swap = c.Turn && r.IntN(2) == 1; t.Swap { // by a quarter
		t.Scale.X = -t.Scale.X
	}
	return t
}

// position draws where a window of some length begins, so that it has a spot near its middle, and shows as much of the image as it can.
func position(spot, length float64, r *random.Stream) float64 {
	if length >= 1 {
		return r.Uniform(1-length, 0)
	}
	return min(max(spot-float64(length*r.Uniform(0.25, 0.75)), 0), 1-length)
}

// cell is the side of a cell of the coarsest decoder, in pixels.
const cell = 8

// drawArea draws the rectangle of a pasted piece.
func drawArea(size int, r *random.Stream) (area target.Rect) {
	cells := size / cell
	for axis := range 2 {
		length := max(1, int(float64(cells)*r.Uniform(0.3, 0.75)))
		from := min(max(r.IntN(cells)-length/2, 0), cells-length)
		area[axis], area[axis+2] = float64(from)/float64(cells), float64(from+length)/float64(cells)
	}
	return area
}

// plainOf returns the map from a plain view to its image. That view is upright, and has what another view shows, at the usual scale if that fits.
func (c *Composer) plainOf(p *picture, view Transform) Transform {
	shown, span := view.Rect(Whole).Within(Whole), c.span(p)
	factor := max(1, shown.Width()/span.X, shown.Height()/span.Y)
	t := Transform{Scale: Point{float64(factor * span.X), float64(factor * span.Y)}}
	around := func(from, to, length float64) float64 { return min(max((from+to-length)/2, 0), max(1-length, 0)) }
	t.Shift = Point{around(shown[0], shown[2], t.Scale.X), around(shown[1], shown[3], t.Scale.Y)}
	return t
}

// Limits of a teacher.
const (
	MaxAnswers = 1e9 // bytes of Config.Answers, which every worker holds
	HeadImages = 100 // labelled images that its head is fitted to
)
