package gallery

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/subset"
)

// Remove takes out the entries that gone names, and returns how many. The threshold stays until Recalibrate.
func (g *Gallery) Remove(gone func(identity, image string) bool) int {
	return g.RemoveEntries(subset.Where(g.Len(), func(i int) bool { return gone(g.Identities[i], g.Images[i]) }))
}

// RemoveEntries is Remove for entries by their indices, which must be ascending.
func (g *Gallery) RemoveEntries(entries []int) int {
	if len(entries) == 0 {
		return 0
	}
	g.calibration.forget(g, entries)
	n := g.large.len()
	inBlocks, _ := slices.BinarySearch(entries, n)
	var values []float32
	for i := n; i < g.Len(); i++ {
		if _, is := slices.BinarySearch(entries, i); !is {
			values = append(values, g.row(i, nil)...)
		}
	}
	g.Values = values
	g.large.drop(entries[:inBlocks], g.Width)
	g.Identities, g.Images = without(g.Identities, entries), without(g.Images, entries)
	g.present = present{}
	return len(entries)
}

func without(list []string, places []int) []string {
	out := make([]string, 0, len(list)-len(places))
	from := 0
	for _, i := range places {
		out, from = append(out, list[from:i]...), i+1
	}
	return append(out, list[from:]...)
}

// forget drops the probes that removing some entries makes stale: the entries themselves, and any probe whose nearest entry is among them.
func (c *calibration) forget(g *Gallery, entries []int) {
	const near = 1e-5 // products in float32 differ by less
	going := &Gallery{Width: g.Width, Values: g.Features(entries)}
	for _, i := range entries {
		going.Identities = append(going.Identities, g.Identities[i])
	}
	left := func(probes []probe, features []float32, names []string) (out []probe) {
		with := make([]probe, len(probes))
		for i := range with {
			with[i] = newProbe(-1)
		}
		going.compare(with, features, names, 0)
		for i, p := range probes {
			lost := !math.IsInf(with[i].own, -1) && with[i].own > p.own-near || with[i].other > p.other-near
			before, is := slices.BinarySearch(entries, p.entry)
			if !is && !lost {
				p.entry -= before
				out = append(out, p)
			}
		}
		return out
	}
	sampled, names := g.featuresOf(c.sampled)
	c.sampled = left(c.sampled, sampled, names)
	if len(left(c.strangers, c.features, c.names)) < len(c.strangers) {
		c.strangers = nil
	}
	before, _ := slices.BinarySearch(entries, c.entries)
	c.entries -= before
}

// Rename gives an identity another name, and returns how many entries it has. If there is one of that name already, they become one. The
// threshold stays until Recalibrate.
func (g *Gallery) Rename(from, to string) (int, error) {
	if to == "" {
		return 0, fmt.Errorf("%w: an identity needs a name", ErrGallery)
	}
	if from != to && slices.Contains(g.Identities, to) {
		c := &g.calibration
		c.sampled = slices.DeleteFunc(c.sampled, func(p probe) bool { return g.Identities[p.entry] == from || g.Identities[p.entry] == to })
	}
	n := 0
	for i, name := range g.Identities {
		if name == from {
			g.Identities[i] = to
			n++
		}
	}
	if n > 0 && (slices.Contains(g.calibration.names, from) || slices.Contains(g.calibration.names, to)) {
		g.calibration.strangers = nil
	}
	g.present = present{}
	return n, nil
}
