package gallery

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
)

// several is the number of identities whose nearest pairs are no longer a matter of luck.
const several = 30

// calibrateFaces sets the threshold of a gallery of faces. Enough strangers decide it, or else the entries of enough people, since a face network is not
// trained on its users' names. Failing both, it is estimated.
func (g *Gallery) calibrateFaces(t *Threshold, unseen bool) {
	c := &g.calibration
	sampled, outside := g.meanProbes(c.features, c.names)
	people, needed := len(g.People()), Needed(t.FalseAccept)
	own, others := cosines(sampled, ownCosine), cosines(sampled, otherCosine)
	strangers := cosines(outside, otherCosine)
	if c.familiar = nil; unseen {
		least := familiarFrom(own, others, strangers, people, t.FalseAccept)
		c.familiar = subset.Where(len(outside), func(i int) bool { return outside[i].other >= least || c.strangers[i].other > sameImage })
		for _, i := range c.familiar {
			outside[i] = newProbe(-1)
		}
		strangers = cosines(outside, otherCosine)
	}
	t.Cosine, t.Unknown = above(strangers, t.FalseAccept), len(others)
	if len(strangers) > 0 {
		t.Strangers, t.StrangersCosine, t.StrangersUnseen = len(strangers), t.Cosine, unseen
	}
	measured := strangers
	if people >= several && len(others) >= needed {
		t.Cosine, measured = max(t.Cosine, above(others, t.FalseAccept)), slices.Concat(strangers, others)
	}
	if people < max(several, needed) || len(others) < needed {
		likely, lowest := estimate(own, others, people, t.FalseAccept)
		t.Estimated, measured = len(strangers) < needed, strangers
		switch {
		case !t.Estimated: // strangers of another age, sex or origin than the gallery's people are too easy
			t.Cosine = max(t.Cosine, lowest)
		case len(own)+len(others) == 0:
			return
		default:
			t.Cosine = max(t.Cosine, likely)
		}
	}
	t.Measured = len(measured)
	for _, cosine := range measured {
		if cosine >= t.Cosine {
			t.Passed++
		}
	}
	t.recognise(sampled)
	g.Threshold, g.calibration.byMeans = t, sampled
}

// estimate is a threshold from each entry's cosine with its own identity, and its largest with another. There may be none of one kind.
//
// The closest of a few people says little about the closest of a hundred strangers, and one photograph in the wrong folder would decide it. So the
// estimate goes by medians, and by ratios of distances, which do not depend on how a network scales its cosines. A face must be nearer than
//
//   - 0.82 times the usual distance to another person;
//   - that distance less 1.5 standard deviations of its near side, for a network that finds some people much alike. Where the usual
//     distance to oneself is over 0.68 times that to another person, the network is weak, and each further 0.1 adds 0.8 deviations;
//   - 1.22 times the usual distance to oneself, which nearly all photographs are. This is what protects a gallery of few people, or of very different
//     ones. Copies of one shot would make it too strict, so it asks for no less than 0.82 - 0.5/people times the distance to another person.
//
// These hold for 1% of strangers, and each further factor of ten takes 10% off the distance.
//
// lowest is the laxer of the first and the last rule, which holds whatever strangers show.
func estimate(own, others []float64, people int, falseAccept float64) (likely, lowest float64) {
	const ofOwn, doubt, perDecade = 1.22, 0.5, 0.9
	scale := elementary.Exp(decades(falseAccept) * elementary.Log(perDecade))
	var oneself float64
	if len(own) > 0 {
		oneself = distance(above(own, 0.5))
	}
	limit := ofOwn * oneself
	if len(others) == 0 {
		return cosineAt(scale * limit), -1
	}
	usual := distance(above(others, 0.5))
	deviation, laxest := usual-distance(above(others, 0.16)), max(limit, ofOther*usual)
	deviations := 1.5 + float64(8*max(0, oneself/max(usual, 1e-9)-0.68))
	limit = max(limit, (ofOther-doubt/float64(people))*usual)
	limit = min(limit, ofOther*usual, max(usual/2, usual-float64(deviations*deviation)))
	return cosineAt(scale * limit), cosineAt(scale * laxest)
}

// ofOther is the share of the usual distance to another person within which a face is likely to be the same person's.
const ofOther = 0.82

// decades is by how many factors of ten a false-accept rate is below 1%.
func decades(falseAccept float64) float64 {
	return elementary.Log(0.01/max(falseAccept, 1e-6)) / math.Ln10
}

// cosines are those of the probes that have one.
func cosines(probes []probe, cosine func(probe) float64) (all []float64) {
	for _, p := range probes {
		if !math.IsInf(cosine(p), -1) {
			all = append(all, cosine(p))
		}
	}
	return all
}

// distance is that between unit vectors with some cosine.
func distance(cosine float64) float64 { return math.Sqrt(max(0, 2-2*cosine)) }

func cosineAt(distance float64) float64 { return max(-1, 1-float64(distance*distance)/2) }
