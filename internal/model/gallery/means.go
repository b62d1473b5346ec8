package gallery

import (
	"cmp"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
)

// In a gallery of faces, an identity is the mean of its entries. The mean has less of any photograph's light and pose than the nearest entry, and one
// wrong photograph lets nobody in.

// total is the sum of an identity's entries.
type total struct {
	sum   []float32
	count int
}

// totals are those of some identities that the gallery has.
func (g *Gallery) totals(identities []string) map[string]*total {
	all, room := make(map[string]*total, len(identities)), make([]float32, g.Width)
	for _, name := range identities {
		all[name] = &total{sum: make([]float32, g.Width)}
	}
	for i, name := range g.Identities {
		if t := all[name]; t != nil {
			t.count++
			for k, v := range g.row(i, room) {
				t.sum[k] += v
			}
		}
	}
	maps.DeleteFunc(all, func(_ string, t *total) bool { return t.count == 0 })
	return all
}

func (t *total) mean() []float32 { return model.Unit(t.sum, len(t.sum)) }

// without is the total of the other entries.
func (t *total) without(row []float32) *total {
	rest := &total{slices.Clone(t.sum), t.count - 1}
	for k, v := range row {
		rest.sum[k] -= v
	}
	return rest
}

// Means are the unit means of the entries of those identities that the gallery has.
func (g *Gallery) Means(identities []string) map[string][]float32 {
	means := map[string][]float32{}
	for name, t := range g.totals(identities) {
		means[name] = t.mean()
	}
	return means
}

// nearestMeans is nearest by the identities' means. It looks among those with the nearest entries.
func (g *Gallery) nearestMeans(probe []float32, k int) []Candidate {
	const considered = 32
	all := g.nearest(probe, max(k, considered))
	all = all[:min(len(all), max(k, considered))]
	names := make([]string, len(all))
	for i, c := range all {
		names[i] = c.Identity
	}
	means := g.Means(names)
	for i, c := range all {
		all[i].Cosine = vector.Dot(probe, means[c.Identity])
	}
	slices.SortStableFunc(all, func(a, b Candidate) int { return cmp.Compare(b.Cosine, a.Cosine) })
	return all
}

// meanProbes compares the sampled entries, and some other unit rows with identities, with the identities' means. An entry is left out of its own mean.
func (g *Gallery) meanProbes(rows []float32, identities []string) (sampled, others []probe) {
	means := &Gallery{Width: g.Width, Identities: g.People()}
	totals := g.totals(means.Identities)
	for _, name := range means.Identities {
		means.Values = append(means.Values, totals[name].mean()...)
	}
	entries := g.sample()
	features, names := g.Features(entries), subset.Pick(g.Identities, entries)
	sampled, others = slices.Repeat([]probe{newProbe(-1)}, len(names)), slices.Repeat([]probe{newProbe(-1)}, len(identities))
	means.compare(sampled, features, names, 0)
	for i, name := range names {
		p, row := newProbe(entries[i]), features[i*g.Width:][:g.Width]
		if p.other = sampled[i].other; totals[name].count > 1 {
			p.own = vector.Dot(row, totals[name].without(row).mean())
		}
		sampled[i] = p
	}
	means.compare(others, rows, identities, 0)
	return sampled, others
}

// Likeness compares a face with the identity that it is said to have, and with the nearest other one.
type Likeness struct {
	Own, Other float64 // cosines with the means; -Inf: there is no such identity
	Taken      bool    // the face would pass for the other identity, and not for its own
}

// Likenesses compares faces, whose features are unit rows, with the entries as they are now. It needs no threshold, and estimates one for 1% of strangers.
func (g *Gallery) Likenesses(rows []float32, identities []string) []Likeness {
	sampled, faces := g.meanProbes(rows, identities)
	least, _ := estimate(cosines(sampled, ownCosine), cosines(sampled, otherCosine), len(g.People()), 0.01)
	least = min(least, sameImage)
	all := make([]Likeness, len(faces))
	for i, p := range faces {
		all[i] = Likeness{Own: p.own, Other: p.other, Taken: p.other >= least && p.own < least}
	}
	return all
}

func ownCosine(p probe) float64   { return p.own }
func otherCosine(p probe) float64 { return p.other }
