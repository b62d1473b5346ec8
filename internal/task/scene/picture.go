package scene

import (
	"context"
	"fmt"
	"sync"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task"
)

// picture is a decoded image with all that is known about it.
type picture struct {
	dataset.Sample
	image   *augment.Image
	label   Label
	taught  bool
	answers *task.Map

	bytes, used int // its memory, and when the album last gave it out
}

func (p *picture) piece(area target.Rect, toImage Transform) Piece {
	return Piece{Area: area, ToImage: toImage, Label: p.label, Taught: p.taught, Answers: p.answers}
}

// picture returns an image by its number. One that recurs is kept decoded even at the expense of others.
func (c *Composer) picture(ctx context.Context, load Load, number int, recurs bool) (*picture, error) {
	if p := c.kept.get(number); p != nil {
		return p, nil
	}
	sample, img, err := load(ctx, number)
	if err != nil {
		return nil, err
	}
	p := &picture{Sample: sample, image: c.reduced(img)}
	if p.bytes = len(p.image.Pix); sample.Target != "" {
		if p.label, err = c.Task.Label(sample.Target, c.Classes); err != nil {
			return nil, fmt.Errorf("the label of image %s: %w", sample.Name, err)
		}
		p.bytes += p.label.Bytes()
	} else if number < len(c.Taught) && c.Taught[number] != nil {
		p.label, p.taught = c.Taught[number], true
	}
	if each := len(c.Answers) / len(c.Targets); each > 0 && number < len(c.Targets) {
		p.answers = &task.Map{Rows: c.Grid, Columns: c.Grid, Channels: each / (c.Grid * c.Grid), Values: c.Answers[number*each:][:each]}
	}
	c.kept.put(number, p, recurs)
	return p, nil
}

// reduced returns an image that is small enough for interpolation to skip no pixels. Mosaics need many images at hand, so those get the student's own scale.
func (c *Composer) reduced(img *augment.Image) *augment.Image {
	if shorter := min(img.Width, img.Height); c.Mosaic > 0 && shorter > c.Resize {
		return img.Resized(img.Width*c.Resize/shorter, img.Height*c.Resize/shorter)
	}
	for min(img.Width, img.Height) >= 2*c.Resize {
		img = halved(img)
	}
	return img
}

// keptBytes bounds the memory of an album.
const keptBytes = 512 << 20

// album keeps decoded pictures by their numbers. It is safe for concurrent use.
type album struct {
	mu           sync.Mutex
	pictures     map[int]*picture
	bytes, clock int
}

func (a *album) get(number int) *picture {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.pictures[number]
	if a.clock++; p != nil {
		p.used = a.clock
	}
	return p
}

// put keeps a picture if there is room. To make room, it may evict those that have not been used for the longest time.
func (a *album) put(number int, p *picture, evict bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.pictures[number] != nil || p.bytes > keptBytes || a.bytes+p.bytes > keptBytes && !evict {
		return
	}
	for a.bytes+p.bytes > keptBytes {
		oldest, used := 0, a.clock
		for n, q := range a.pictures {
			if q.used <= used {
				oldest, used = n, q.used
			}
		}
		a.bytes -= a.pictures[oldest].bytes
		delete(a.pictures, oldest)
	}
	if a.pictures == nil {
		a.pictures = map[int]*picture{}
	}
	a.pictures[number], a.bytes, p.used = p, a.bytes+p.bytes, a.clock
}
