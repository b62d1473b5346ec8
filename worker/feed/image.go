package feed

import (
	"context"
	"errors"
	"fmt"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/task"
)

// ErrBroken is the reason for an error about an image that cannot be decoded. The error names the image and its shard.
var ErrBroken = errors.New("broken image")

// take waits for one of some places, if there are any.
func take(places chan struct{}) {
	if places != nil {
		places <- struct{}{}
	}
}

// free undoes take.
func free(places chan struct{}) {
	if places != nil {
		<-places
	}
}

// decode reads one sample and decodes it for the student. The caller has one of the Places.
func (f *Feed) decode(ctx context.Context, d *dataset.Dataset, number int) (dataset.Sample, *augment.Image, error) {
	c := &f.config
	free(c.Places) // a store may be slow to answer
	s, data, err := d.Sample(ctx, number)
	take(c.Places)
	if err != nil {
		return s, nil, err
	}
	img, _, err := c.Views.Student().Decode(d.Decoding(), data, c.Channels, 0)
	if err != nil {
		return s, nil, fmt.Errorf("%w: %s: %w; pack the dataset again without it, or let broken images be skipped",
			ErrBroken, d.Describe(s), err)
	}
	return s, img, nil
}

// load reads and decodes the image that has a number in the order.
func (f *Feed) load(ctx context.Context, number int) (dataset.Sample, *augment.Image, error) {
	c := &f.config
	held := number - c.Data.Count()
	if held < 0 {
		return f.decode(ctx, c.Data, number)
	}
	s, img, err := f.decode(ctx, c.HeldOut, held)
	s.Index, s.Label = number, c.HeldOutLabels[held]
	return s, img, err
}

// slot is image i of a batch, which is yet to be made.
type slot struct {
	batch    *Batch
	i        int
	epoch    int
	order    []int // the lane's samples of the epoch
	position int   // of the image in order
}

// makeImage makes one and both views. With SkipBroken an image that cannot be decoded is replaced by the next one of the
// lane's epoch that can, cyclically. The views of the replacement are drawn with the number of the sample whose place
// it takes, so that they differ from its own views in the same epoch.
func (f *Feed) makeImage(ctx context.Context, t slot) result {
	take(f.config.making)
	defer free(f.config.making)
	take(f.config.Places)
	defer free(f.config.Places)
	if f.config.Scenes != nil {
		return f.makeScene(ctx, t)
	}
	b := t.batch
	var first error
	for k := range t.order {
		number := t.order[(t.position+k)%len(t.order)]
		if f.config.Untaught != nil && f.config.Untaught[number] {
			continue
		}
		s, img, err := f.load(ctx, number)
		if err != nil {
			if !f.config.SkipBroken || !errors.Is(err, ErrBroken) {
				return result{err: err}
			}
			if first == nil {
				first = err
			}
			if ctx.Err() != nil {
				return result{err: context.Cause(ctx)}
			}
			continue
		}
		key := augment.Key{Seed: f.config.Seed, Epoch: uint64(t.epoch), Sample: uint64(t.order[t.position])}
		seen := s
		if f.task != nil {
			seen, err = f.task.Follow(s, task.View{Views: f.config.Views, Image: img, Key: key})
		}
		if err == nil && f.encode != nil {
			err = f.encode(seen.Target, b.Targets[t.i*f.logits:][:f.logits])
		}
		if err != nil {
			return result{err: fmt.Errorf("the label of image %s: %w", s.Name, err)}
		}
		b.Samples[t.i], b.Labels[t.i] = seen, seen.Label
		v := viewset.View{Image: number, Partner: number}
		if f.config.Stored != nil {
			v = f.config.Stored.At(number, t.epoch)
		}
		if f.config.Patches != nil {
			b.stored[t.i], b.windows[t.i] = v, f.window(v, img, key)
		}
		if f.config.Stored != nil {
			return result{replaced: first != nil, err: f.storedView(ctx, t, v, img, key)}
		}
		if b.images != nil && k == 0 {
			known := &b.taught[t.i]
			known.image, known.epoch = number, f.config.Views.TeacherEpoch(t.epoch)
			known.outputs, known.known = b.images.Load(known.image, known.epoch)
		}
		f.views(t, img, key)
		return result{replaced: first != nil}
	}
	if first == nil {
		return result{err: fmt.Errorf("the teacher has features for no image of lane %d in epoch %d; pack the dataset again without such images", b.Lane, t.epoch)}
	}
	return result{err: fmt.Errorf("no image of lane %d can be decoded in epoch %d; the first of them: %w",
		b.Lane, t.epoch, first)}
}

func (f *Feed) views(t slot, img *augment.Image, key augment.Key) {
	v, b := f.config.Views, t.batch
	n := v.Student().Len()
	student := b.Student[t.i*n:][:n]
	if b.Known != nil || b.images != nil && b.taught[t.i].known {
		v.ApplyStudent(student, img, key)
		return
	}
	var teacher []float32
	if p := v.Teacher(); p != nil {
		n := p.Len()
		teacher = b.Teacher[t.i*n:][:n]
	}
	v.Apply(teacher, student, img, key)
}
