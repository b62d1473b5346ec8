package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
)

// Choose returns up to perClass images of each class, all for 0, after skip others. It mixes the classes, so that every shard, and so every lane, has
// its share of each. The caller must not change them.
func (s *Source) Choose(skip, perClass int) ([]Image, error) {
	chosen, err := s.order(skip, perClass)
	if err != nil {
		return nil, err
	}
	if len(chosen) == len(s.Images) && slices.IsSorted(chosen) {
		return slices.Clip(s.Images), nil
	}
	return subset.Pick(s.Images, chosen), nil
}

// Mix puts the images into the order in which they are packed, in place, so that Import needs no copy of them.
func (s *Source) Mix() {
	from, err := s.order(0, 0)
	if err != nil { // Import reports it
		return
	}
	for start := range from {
		first, to := s.Images[start], start
		for from[to] != start {
			s.Images[to] = s.Images[from[to]]
			from[to], to = to, from[to]
		}
		s.Images[to], from[to] = first, to
	}
	s.Ordered = true
}

// order returns the indices of the images that Choose returns.
func (s *Source) order(skip, perClass int) ([]int, error) {
	type placed struct {
		image int
		group int // see Source.strata
		place int // among the chosen ones of its group
	}
	chosen := make([]placed, 0, len(s.Images))
	counts := make([]int, len(s.Classes)+1) // images by label + 1
	groups, sizes := s.strata(), map[int]int{}
	for i, m := range s.Images {
		if m.Label < -1 || m.Label >= len(s.Classes) {
			return nil, fmt.Errorf("%s has the label %d, but there %s %s", m.Origin, m.Label,
				plural.Word(len(s.Classes), "is", "are"), plural.Count(len(s.Classes), "class"))
		}
		place := counts[m.Label+1] - skip
		counts[m.Label+1]++
		if place >= 0 && (perClass == 0 || place < perClass) {
			chosen = append(chosen, placed{i, groups[i], sizes[groups[i]]})
			sizes[groups[i]]++
		}
	}
	if err := s.suffices(counts, skip, perClass); err != nil {
		return nil, err
	}
	if !s.Ordered {
		depth := func(m placed) float64 { return (float64(m.place) + 0.5) / float64(sizes[m.group]) } // in its group, from 0 to 1
		slices.SortStableFunc(chosen, func(a, b placed) int {
			return cmp.Or(cmp.Compare(depth(a), depth(b)), cmp.Compare(a.group, b.group))
		})
	}
	return mapped(chosen, func(m placed) int { return m.image }), nil
}

// strata returns the images' labels, or what stands in for them in another task.
func (s *Source) strata() []int {
	if target.KindOf(s.Task).ByClass {
		return mapped(s.Images, func(m Image) int { return m.Label })
	}
	return target.Strata(mapped(s.Images, func(m Image) string { return m.Target }))
}

// suffices reports classes that have too few images; counts are by label + 1.
func (s *Source) suffices(counts []int, skip, perClass int) error {
	var errs []error
	for i, n := range counts {
		name := "the source"
		switch {
		case i == 0 && len(s.Classes) > 0:
			continue // images without a label, in a source that has labels
		case i > 0:
			name = "class " + strconv.Quote(s.Classes[i-1])
		}
		if perClass > 0 && n < skip+perClass {
			errs = append(errs, fmt.Errorf("%s has %s, fewer than the %d requested after skipping %d",
				name, plural.Count(n, "image"), perClass, skip))
		}
	}
	const most = 3 // classes that are named
	if len(errs) > most+1 {
		errs = append(errs[:most], fmt.Errorf("as do %d more classes", len(errs)-most))
	}
	return errors.Join(errs...)
}
