package identity

import (
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model/gallery"
)

// oneName reports the images of this enrolment that the gallery has under several identities, and leaves each such face only the identity whose
// other photographs it is most like, or else the first.
func (e *enrolment) oneName(g *gallery.Gallery, s *Enrolled) {
	copies := e.copies(g)
	var means map[string][]float32
	if s.Faces {
		means = meansWithout(g, slices.Concat(copies...))
	}
	var gone []int
	for _, entries := range copies {
		claims, row := make([]float32, len(entries)), g.Features(entries[:1])
		for k, i := range entries {
			if claims[k] = -1; means[g.Identities[i]] != nil {
				claims[k] = float32(vector.Dot(row, means[g.Identities[i]]))
			}
		}
		owner := g.Identities[entries[vector.Argmax(claims)]]
		for _, i := range entries {
			if g.Identities[i] != owner {
				s.Doubts = append(s.Doubts, Doubt{Image: g.Images[i], Identity: g.Identities[i], Problem: TwoNames, Resembles: owner, kept: !s.Faces})
				gone = append(gone, i)
			}
		}
	}
	if !s.Faces {
		return
	}
	lost := map[[2]string]bool{}
	for _, i := range gone {
		lost[[2]string{g.Identities[i], g.Images[i]}] = true
		if e.added[entryOf(g, i)] {
			s.Added--
		}
	}
	s.Doubts = slices.DeleteFunc(s.Doubts, func(d Doubt) bool { return d.Problem == SeveralFaces && lost[[2]string{d.Identity, d.Image}] })
	g.RemoveEntries(slices.Sorted(slices.Values(gone)))
}

// copies lists the entries of each image of this enrolment that has several.
func (e *enrolment) copies(g *gallery.Gallery) (all [][]int) {
	first, later := map[gallery.Fingerprint]int{}, map[int][]int{}
	for i := range g.Len() {
		key := g.Fingerprint(i)
		if at, ok := first[key]; ok {
			later[at] = append(later[at], i)
		} else if e.folders.found[key] != nil {
			first[key] = i
		}
	}
	for _, at := range slices.Sorted(maps.Keys(later)) {
		all = append(all, append([]int{at}, later[at]...))
	}
	return all
}

// meansWithout returns the means that the identities of some entries have without these.
func meansWithout(g *gallery.Gallery, entries []int) map[string][]float32 {
	disputed, claimants := map[int]bool{}, map[string]bool{}
	for _, i := range entries {
		disputed[i], claimants[g.Identities[i]] = true, true
	}
	rest := subset.Where(g.Len(), func(i int) bool { return claimants[g.Identities[i]] && !disputed[i] })
	undisputed := gallery.Gallery{Width: g.Width, Identities: subset.Pick(g.Identities, rest), Values: g.Features(rest)}
	return undisputed.Means(undisputed.People())
}
