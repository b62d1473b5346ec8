package gallery

import (
	"cmp"
	"maps"
	"slices"

	"pupil/internal/kernel/vector"
	"pupil/worker/student"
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

func (t *total) mean() []float32 { return student.Unit(t.sum, len(t.sum)) }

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

// meanProbes are the sampled entries and the strangers, with their cosines to the identities' means. An entry is left out of its own mean.
func (g *Gallery) meanProbes(unseen bool) (sampled, strangers []probe) {
	c, means := &g.calibration, &Gallery{Width: g.Width, Identities: g.People()}
	totals := g.totals(means.Identities)
	for _, name := range means.Identities {
		means.Values = append(means.Values, totals[name].mean()...)
	}
	features, names := g.featuresOf(c.sampled)
	sampled, strangers = slices.Repeat([]probe{newProbe(-1)}, len(names)), slices.Repeat([]probe{newProbe(-1)}, len(c.names))
	means.compare(sampled, features, names, 0)
	for i, name := range names {
		p, row := newProbe(c.sampled[i].entry), features[i*g.Width:][:g.Width]
		if p.other = sampled[i].other; totals[name].count > 1 {
			p.own = vector.Dot(row, totals[name].without(row).mean())
		}
		sampled[i] = p
	}
	means.compare(strangers, c.features, c.names, 0)
	var kept []probe
	for _, i := range c.unenrolled(unseen) {
		kept = append(kept, strangers[i])
	}
	return sampled, kept
}
