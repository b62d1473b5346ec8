package gallery

import (
	"cmp"
	"slices"

	"pupil/internal/kernel/vector"
)

// Suspect is an entry of a gallery of faces that may show somebody other than its identity.
type Suspect struct {
	Identity, Image string
	Resembles       string // the identity that it would be taken for; "": none
}

// Suspects are the entries from an index on that are unlike the others of their identity, or would be taken for another one. The threshold must have
// been chosen since the entries last changed.
func (g *Gallery) Suspects(from int) (all []Suspect) {
	if g.Threshold == nil {
		return nil
	}
	entries, mistaken := g.outliers(), map[int]bool{}
	for _, p := range g.calibration.byMeans {
		if p.other >= g.Threshold.Cosine && p.other > p.own {
			entries, mistaken[p.entry] = append(entries, p.entry), true
		}
	}
	slices.Sort(entries)
	room := make([]float32, g.Width)
	for _, i := range slices.Compact(entries) {
		if i < from {
			continue
		}
		s := Suspect{Identity: g.Identities[i], Image: g.Images[i]}
		if mistaken[i] {
			s.Resembles = g.nearestOther(g.row(i, room), s.Identity)
		}
		all = append(all, s)
	}
	return all
}

// outliers are the entries whose distance to the mean of their identity's others is well beyond both the threshold and the usual one. The farthest
// are taken out of the mean first, so that they cast no doubt on the rest. Of two that differ, either may be wrong.
func (g *Gallery) outliers() (entries []int) {
	const beyondThreshold, beyondUsual = 1.2, 1.5
	limit := beyondThreshold * distance(g.Threshold.Cosine)
	if own := cosines(g.calibration.byMeans, ownCosine); len(own) > 0 {
		limit = max(limit, beyondUsual*distance(above(own, 0.5)))
	}
	totals, room := g.totals(g.People()), make([]float32, g.Width)
	away := func(i int) float64 {
		if t, row := totals[g.Identities[i]], g.row(i, room); t.count > 1 {
			return distance(vector.Dot(row, t.without(row).mean()))
		}
		return 0
	}
	var far []int
	first := make([]float64, g.Len())
	for i := range first {
		if first[i] = away(i); first[i] > limit {
			far = append(far, i)
		}
	}
	slices.SortStableFunc(far, func(a, b int) int { return cmp.Compare(first[b], first[a]) })
	for _, i := range far {
		if away(i) <= limit {
			continue
		}
		entries = append(entries, i)
		if t := totals[g.Identities[i]]; t.count > 2 {
			*t = *t.without(g.row(i, room))
		}
	}
	return entries
}
