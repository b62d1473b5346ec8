package images

import (
	"context"
	"iter"
	"slices"

	"pupil/internal/data/census"
)

// Targeted is the set of the images that have a target.
func (s *Set) Targeted() *Set {
	return s.where(func(i Item) bool { return i.Target != "" })
}

// where is the set of the images that keep accepts.
func (s *Set) where(keep func(Item) bool) *Set {
	other := &Set{Classes: s.Classes, Task: s.Task, Count: -1, Others: s.Others, parts: slices.Clone(s.parts), Opened: s.Opened}
	for i, p := range s.parts {
		other.parts[i].All = func(ctx context.Context) iter.Seq2[Item, error] {
			return func(yield func(Item, error) bool) {
				for item, err := range p.All(ctx) {
					if (err != nil || keep(item)) && !yield(item, err) {
						return
					}
				}
			}
		}
	}
	return other
}

// Close removes what was unpacked to read the images.
func (s *Set) Close() error { return s.Opened.Close() }

// Census says how many images each class has. It reads no image, but it goes through the set, which must know its Count.
func (s *Set) Census(ctx context.Context) (string, error) {
	counts := make([]int, len(s.Classes)+1)
	for _, p := range s.parts {
		if err := s.tally(ctx, p, counts); err != nil {
			return "", err
		}
	}
	return census.Classes(s.Classes, counts[1:], counts[0]), nil
}

// tally adds the images of a part to counts, which are by label + 1.
func (s *Set) tally(ctx context.Context, p Part, counts []int) error {
	if p.Labels == nil {
		for item, err := range p.All(ctx) {
			if err != nil {
				return err
			}
			counts[item.Label+1]++
		}
		return nil
	}
	labels, err := p.Labels(ctx)
	known := Match(p.Classes, s.Classes)
	for _, label := range labels {
		if label >= 0 {
			label = known[label]
		}
		counts[label+1]++
	}
	return err
}

// WithoutUnlabelled is the set without the images that are meant to have no label, and their number. Arguments that merely lack classes stay.
func (s *Set) WithoutUnlabelled(ctx context.Context) (other *Set, dropped int, err error) {
	other = s.Labelled()
	counts := make([]int, len(s.Classes)+1)
	for i, p := range s.parts {
		if !s.decided(p) {
			other.parts[i] = p
		} else if err := s.tally(ctx, p, counts); err != nil {
			return nil, 0, err
		}
	}
	other.Count = max(-1, s.Count-counts[0])
	return other, counts[0], nil
}
