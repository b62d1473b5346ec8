package feed

import (
	"context"
	"errors"

	"pupil/augment"
	"pupil/internal/task/scene"
)

// makeScene is makeImage for masks and boxes. With SkipBroken, a scene with a broken image is drawn again from the next ones of the lane's epoch.
func (f *Feed) makeScene(ctx context.Context, t slot) result {
	const attempts = 32
	c, b := &f.config, t.batch
	n := c.Views.Student().Len()
	number := func(k int) int {
		number := t.order[(t.position+k)%len(t.order)]
		if c.HeldOut == nil {
			return number % c.Data.Count()
		}
		return number
	}
	for k := 0; ; k++ {
		key := augment.Key{Seed: c.Seed, Epoch: uint64(t.epoch), Sample: uint64(t.order[t.position]) + uint64(k)<<32}
		slot := scene.Slot{Key: key, Step: b.Step, Index: t.i, Number: number(k), Next: number(k + 1)}
		s, sample, err := c.Scenes.Compose(ctx, f.load, slot, b.Student[t.i*n:][:n], b.Plain[t.i*n:][:n])
		if !c.SkipBroken || !errors.Is(err, ErrBroken) || k == attempts {
			b.Scenes[t.i], b.Samples[t.i], b.Labels[t.i] = s, sample, -1
			return result{replaced: k > 0, err: err}
		}
	}
}
