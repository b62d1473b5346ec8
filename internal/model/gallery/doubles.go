package gallery

import (
	"maps"
	"slices"
)

// This file finds people whom a gallery of faces has twice: under two names, or among its strangers.

// familiarFrom is the cosine with an identity from which a stranger's face counts as that person's own. The first three arguments are cosines with means:
// of entries with their own, and of entries and strangers with the nearest other.
//
// The estimated threshold would also remove true lookalikes, which are what strangers are there to measure. So it only tells which strangers are beyond
// doubt, and a familiar face must be far outside those: below 0.82 times their median distance, and three standard deviations below that median. Each
// factor of ten below 1% of false accepts adds a deviation.
func familiarFrom(own, others, strangers []float64, people int, falseAccept float64) float64 {
	const enough = 20 // strangers, for a standard deviation
	likely, _ := estimate(own, others, people, falseAccept)
	certain := slices.DeleteFunc(slices.Clone(strangers), func(cosine float64) bool { return cosine >= likely })
	if len(certain) < enough {
		return likely
	}
	usual := distance(above(certain, 0.5))
	deviation, deviations := usual-distance(above(certain, 0.16)), 3+max(0, decades(falseAccept))
	return cosineAt(max(0, min(ofOther*usual, usual-float64(deviations*deviation))))
}

// Familiar maps the strangers who are enrolled people to their identities. The threshold, which must just have been chosen, has left them out. A
// stranger's key is its index among the Others that Choose was given, which are followed by those that the gallery had kept.
func (g *Gallery) Familiar() map[int]string {
	found := map[int]string{}
	for _, i := range g.calibration.familiar {
		found[i] = g.nearestOther(g.calibration.features[i*g.Width:][:g.Width], g.calibration.names[i])
	}
	return found
}

// nearestOther is the identity whose mean is nearest to a unit row, apart from one. There must be another.
func (g *Gallery) nearestOther(row []float32, identity string) string {
	near := g.nearestMeans(row, 2)
	return near[slices.IndexFunc(near, func(c Candidate) bool { return c.Identity != identity })].Identity
}

// Doubles are up to twenty pairs of identities that seem to be one person. The threshold must just have been chosen.
//
// Most photographs of such an identity would be taken for the other one, or are about as near to it as photographs usually are to their own. The second
// test is needed because a double can raise the threshold.
func (g *Gallery) Doubles() (pairs [][2]string) {
	const most, slack = 20, 1.1
	own := cosines(g.calibration.byMeans, ownCosine)
	if len(own) == 0 || g.Threshold == nil {
		return nil
	}
	least, votes := cosineAt(slack*distance(above(own, 0.5))), map[string]int{}
	for _, p := range g.calibration.byMeans {
		if p.other >= least || p.own > -1 && p.other >= max(p.own, g.Threshold.Cosine) {
			votes[g.Identities[p.entry]]++
		} else {
			votes[g.Identities[p.entry]]--
		}
	}
	for _, name := range slices.Sorted(maps.Keys(votes)) {
		if votes[name] <= 0 || len(pairs) == most {
			continue
		}
		other := g.nearestOther(g.Means([]string{name})[name], name)
		if pair := [2]string{min(name, other), max(name, other)}; !slices.Contains(pairs, pair) {
			pairs = append(pairs, pair)
		}
	}
	return pairs
}
