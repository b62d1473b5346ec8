package feed

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"pupil/augment"
	"pupil/internal/data/viewset"
)

// storedView makes the student's view of one that the teacher has seen before the first step.
func (f *Feed) storedView(ctx context.Context, t slot, v viewset.View, img *augment.Image, key augment.Key) error {
	b, set, n := t.batch, f.config.Stored, f.config.Views.Student().Len()
	b.stored[t.i], b.Others[t.i], b.Shares[t.i] = v, b.Labels[t.i], 0
	var partner *augment.Image
	if v.Share > 0 {
		sample, decoded, err := f.load(ctx, v.Partner)
		if err == nil {
			partner, b.Others[t.i], b.Shares[t.i] = decoded, sample.Label, v.Share
		} else if !f.config.SkipBroken || !errors.Is(err, ErrBroken) {
			return err
		}
	}
	set.Student(b.Student[t.i*n:][:n], key, v, img, partner)
	return nil
}

// readStored makes the teacher's outputs for a batch of stored views Known.
func (f *Feed) readStored(ctx context.Context, b *Batch) (err error) {
	b.Known = &Outputs{}
	if b.Known.Pooled, b.Known.Logits, err = f.config.ReadStored(ctx, b.stored); err != nil {
		return fmt.Errorf("lane %d, step %d: read the teacher's features: %w", b.Lane, b.Step, err)
	}
	classes := len(b.Known.Logits) / len(b.stored)
	for i, v := range b.stored {
		answer := f.config.Answers[v.Image*classes:][:classes]
		if classes > 0 && slices.Min(answer) == slices.Max(answer) { // the image resembles no class, whatever the head makes of its views
			clear(b.Known.Logits[i*classes:][:classes])
		}
	}
	return nil
}

// withPartners returns some images of an epoch, and those that their stored views are blended with.
func (f *Feed) withPartners(epoch int, numbers []int) []int {
	if f.config.Stored == nil {
		return numbers
	}
	all := slices.Clone(numbers)
	for _, number := range numbers {
		if v := f.config.Stored.At(number, epoch); v.Share > 0 {
			all = append(all, v.Partner)
		}
	}
	return all
}
