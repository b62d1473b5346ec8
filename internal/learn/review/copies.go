package review

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"

	"pupil/internal/base/parallel"
	"pupil/internal/data/duplicate"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// named links the images of a class whose names say that they are augmented copies of one photo. Their pixels may have changed beyond recognition.
func (s *space) named() (links []link) {
	for _, copies := range duplicate.Named(len(s.images), func(i int) (string, int) { return s.images[i].Name, s.images[i].Label }) {
		names := map[string]bool{}
		for _, i := range copies {
			names[s.images[i].Name] = true
		}
		first := map[bool]int{}
		for _, i := range copies {
			side := len(names) < len(copies) && s.images[i].Test // each split has its own 1.jpg
			if j, known := first[side]; known {
				links = append(links, link{j, i, 0.9, "named as copies of one photo"})
			} else {
				first[side] = i
			}
		}
	}
	return links
}

// turned links the images of a class where one is the other, turned by right angles or mirrored. Across classes the turn may be what they differ by.
func (s *space) turned(ctx context.Context) ([]link, error) {
	const tried, similar = 4, 0.8
	spectra, err := s.spectra(ctx)
	if err != nil || spectra.Len == 0 {
		return nil, err
	}
	units, _ := spectra.Directions()
	lists, err := neighbour.Graph(ctx, units, tried, s.threads, s.meter.stage(turnedShare))
	if err != nil {
		return nil, err
	}
	var pairs []pair
	for i, near := range lists {
		for _, n := range near {
			j := int(n.Index)
			if a, b := &s.images[i], &s.images[j]; n.Cosine >= similar && compatible(a.Label, b.Label) && a.Pixels != nil && b.Pixels != nil {
				pairs = append(pairs, newPair(i, j, 0))
			}
		}
	}
	slices.SortFunc(pairs, func(x, y pair) int { return int(cmp.Or(x.a-y.a, x.b-y.b)) })
	pairs = slices.Compact(pairs)
	err = parallel.ForContext(ctx, len(pairs), s.threads, func(i int) {
		a, b := s.images[pairs[i].a].Pixels, s.images[pairs[i].b].Pixels
		pairs[i].strength = min(duplicate.Turned(new(a.thumbnail()), new(b.thumbnail())), 0.999)
	})
	return linked(pairs, "turned or mirrored", func(l pair) bool { return l.strength < duplicate.Certain }), err
}

// spectra returns those of all images, or no rows if none has any. They lie where the thumbnails do.
func (s *space) spectra(ctx context.Context) (vector.Rows, error) {
	var spill *Spill
	if p := s.images[0].Pixels; p != nil {
		spill = p.spill
	}
	var some atomic.Bool
	advance := s.meter.stage(spectraShare)
	rows, err := spill.matrix(ctx, len(s.images), len(duplicate.Spectrum{}), s.threads, func(to []float32, i int) {
		if p := s.images[i].Pixels; p != nil && !p.Blank() {
			*(*duplicate.Spectrum)(to) = new(p.thumbnail()).Spectrum()
		}
		if slices.ContainsFunc(to, func(v float32) bool { return v != 0 }) {
			some.Store(true)
		}
		advance(1 / float64(len(s.images)))
	})
	if !some.Load() {
		return vector.Rows{}, err
	}
	return rows, err
}
