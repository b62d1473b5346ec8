package feed

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
)

// lane makes the batches of one lane, in the order of the steps.
type lane struct {
	number int
	ready  chan *Batch // closed after the last batch
	free   chan *Batch // released batches
	err    error       // why there are no more batches; it may be read when ready is closed
}

func newLane(number, prefetch int) *lane {
	return &lane{
		number: number,
		ready:  make(chan *Batch, prefetch-1), // the goroutine holds one more
		free:   make(chan *Batch, prefetch+1),
	}
}

func (l *lane) next(ctx context.Context) (*Batch, error) {
	select {
	case b, ok := <-l.ready:
		if !ok {
			return nil, l.err
		}
		return b, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// run makes batches until the last step, a failure, or the end of ctx.
func (l *lane) run(ctx context.Context, f *Feed) {
	defer close(l.ready)
	l.err = l.steps(ctx, f)
}

func (l *lane) steps(ctx context.Context, f *Feed) error {
	epoch, order := -1, []int(nil)
	asked, coming := f.first, f.config.Order.Cursor(l.number) // the steps whose images are asked for, also of the next epoch
	for step := f.first; step < f.last; step++ {
		var wanted []int
		for ; asked < min(step+f.config.Ahead+1, f.last); asked++ {
			wanted = append(wanted, f.withPartners(coming.At(asked))...)
		}
		f.images.want(wanted)
		now, within, steps := f.config.Order.Epoch(step)
		if now != epoch {
			epoch, order = now, f.config.Order.Lane(now, l.number)
		}
		n := len(order) / steps
		b := l.take(f, n)
		b.reset(step)
		b.recall(f.config.TeacherCache)
		if b.Teacher != nil && f.config.ImageCache != nil {
			b.images, b.taught = f.config.ImageCache, slices.Grow(b.taught, n)[:n]
		}
		if err := l.fill(ctx, f, b, epoch, order, within*n); err != nil {
			return err
		}
		select {
		case l.ready <- b:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return io.EOF
}

// take returns a batch that was released, or a new one.
func (l *lane) take(f *Feed, n int) *Batch {
	select {
	case b := <-l.free:
		return b
	default:
		b := newBatch(l.number, n, f.config.Views, l.free)
		if f.encode != nil {
			b.Targets = make([]float64, n*f.logits)
		}
		if f.config.Stored != nil {
			b.stored, b.Others, b.Shares = make([]viewset.View, n), make([]int, n), make([]float64, n)
		}
		if f.config.Patches != nil {
			b.stored, b.windows = make([]viewset.View, n), make([]patches.Window, n)
		}
		if f.config.Scenes != nil {
			b.Scenes, b.Plain = make([]scene.Scene, n), make([]float32, len(b.Student))
		}
		return b
	}
}

// fill has the workers make all images of a batch, which begin at a position of the epoch's order.
func (l *lane) fill(ctx context.Context, f *Feed, b *Batch, epoch int, order []int, position int) error {
	defer b.pending.Wait() // no worker writes into a batch that is given up
	for i := range b.Labels {
		b.pending.Add(1)
		select {
		case f.slots <- slot{b, i, epoch, order, position + i}:
		case <-ctx.Done():
			b.pending.Done()
			return context.Cause(ctx)
		}
	}
	b.pending.Wait()
	if err := b.finish(); err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return fmt.Errorf("lane %d, step %d: %w", l.number, b.Step, err)
	}
	if err := f.teach(ctx, b); err != nil || f.config.Patches == nil {
		return err
	}
	return f.readPatches(ctx, b)
}

// teach blends a batch's images, and makes the teacher's stored outputs for them Known.
func (f *Feed) teach(ctx context.Context, b *Batch) error {
	if f.config.Stored != nil {
		return f.readStored(ctx, b)
	}
	b.mix(f.config.Mix, f.config.Seed)
	if answers := f.config.Answers; answers != nil && f.task != nil {
		b.answer(f.task, answers, len(answers)/f.config.images())
	}
	rows, err := f.features(ctx, b.Samples)
	if err != nil {
		return fmt.Errorf("lane %d, step %d: read the teacher's features: %w", b.Lane, b.Step, err)
	}
	if rows != nil {
		b.Known = cmp.Or(b.Known, &Outputs{})
		b.Known.Pooled = b.blended(rows)
	}
	return nil
}

// features returns the teacher's stored features of some samples, or nil if the loss needs none.
func (f *Feed) features(ctx context.Context, samples []dataset.Sample) (rows []float32, err error) {
	c := &f.config
	if c.ReadFeatures != nil {
		images := make([]int, len(samples))
		for i, s := range samples {
			images[i] = s.Index
		}
		return c.ReadFeatures(ctx, images)
	}
	width := len(c.Features) / c.images()
	rows = slices.Grow(rows, len(samples)*width)
	for _, s := range samples {
		rows = append(rows, c.Features[s.Index*width:][:width]...)
	}
	return rows, nil
}
