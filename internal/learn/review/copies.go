package review

import (
	"cmp"
	"context"
	"slices"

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
	const width = len(duplicate.Spectrum{})
	spectra := make([]float32, len(s.images)*width)
	err := parallel.ForContext(ctx, len(s.images), s.threads, func(i int) {
		if p := s.images[i].Pixels; p != nil && !p.Blank() {
			*(*duplicate.Spectrum)(spectra[i*width:]) = new(p.thumbnail()).Spectrum()
		}
	})
	if err != nil || !slices.ContainsFunc(spectra, func(v float32) bool { return v != 0 }) {
		return nil, err
	}
	units, _ := vector.Flat(spectra, width).Directions()
	lists, err := neighbour.Graph(ctx, units, tried, s.threads)
	if err != nil {
		return nil, err
	}
	var pairs []link
	for i, near := range lists {
		for _, n := range near {
			j := int(n.Index)
			if a, b := &s.images[i], &s.images[j]; n.Cosine >= similar && compatible(a.Label, b.Label) && a.Pixels != nil && b.Pixels != nil {
				pairs = append(pairs, link{a: min(i, j), b: max(i, j), reason: "turned or mirrored"})
			}
		}
	}
	slices.SortFunc(pairs, func(x, y link) int { return cmp.Or(x.a-y.a, x.b-y.b) })
	pairs = slices.Compact(pairs)
	err = parallel.ForContext(ctx, len(pairs), s.threads, func(i int) {
		a, b := s.images[pairs[i].a].Pixels, s.images[pairs[i].b].Pixels
		pairs[i].strength = min(duplicate.Turned(new(a.thumbnail()), new(b.thumbnail())), 0.999)
	})
	return slices.DeleteFunc(pairs, func(l link) bool { return l.strength < duplicate.Certain }), err
}
