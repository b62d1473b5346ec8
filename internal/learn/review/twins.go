package review

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/subset"
)

// Twins are two classes that the features cannot distinguish: probably one class under two names.
type Twins struct {
	Classes [2]int  // ascending
	Score   float64 // 1: no better than chance
}

// findTwins tests each class against the one that its images most often resemble.
func findTwins(guesses [][]guess, members [][]int) (found []Twins) {
	const (
		chance = 0.65 // twins have an area under the ROC curve below this
		apart  = 0.8  // and below this with 95% confidence
	)
	tested := map[[2]int]bool{}
	for class, own := range members {
		rival, counts := class, map[int]int{}
		for _, i := range own {
			if len(guesses[i]) > 1 {
				other := guesses[i][1].class
				if counts[other]++; counts[other] > counts[rival] {
					rival = other
				}
			}
		}
		pair := [2]int{min(class, rival), max(class, rival)}
		if rival == class || tested[pair] {
			continue
		}
		tested[pair] = true
		if area, deviation := separation(leads(guesses, own, rival), leads(guesses, members[rival], class)); area < chance && area+1.65*deviation < apart {
			found = append(found, Twins{pair, min(1, 2*(1-area))})
		}
	}
	slices.SortStableFunc(found, func(a, b Twins) int { return cmp.Compare(b.Score, a.Score) })
	return found
}

// leads returns the margins of the images' own logits over another class's, in ascending order.
func leads(guesses [][]guess, images []int, other int) (leads []float64) {
	for _, i := range images {
		if at := slices.IndexFunc(guesses[i], func(g guess) bool { return g.class == other }); at >= 0 {
			leads = append(leads, float64(guesses[i][0].logit-guesses[i][at].logit))
		} else if guesses[i] != nil {
			leads = append(leads, math.Inf(1))
		}
	}
	slices.Sort(leads)
	return leads
}

// separation returns the area under the ROC curve of two classes, given their leads over each other, and its standard deviation under chance (Mann-Whitney).
func separation(a, b []float64) (area, deviation float64) {
	if min(len(a), len(b)) < 10 { // with so few images, merely similar classes would look like twins
		return 1, 0
	}
	pairs := float64(len(a)) * float64(len(b))
	for _, lead := range a {
		worse, _ := slices.BinarySearch(b, -lead)
		area += float64(len(b)-worse) / pairs
	}
	return area, math.Sqrt(float64(len(a)+len(b)+1) / (12 * pairs))
}

// mergeTwins merges the guesses for twin classes, so that neither label counts as wrong.
func mergeTwins(guesses []guess, same subset.Partition) []guess {
	merged := guesses[:0]
	for _, g := range guesses {
		if at := slices.IndexFunc(merged, func(m guess) bool { return same.Root(m.class) == same.Root(g.class) }); at >= 0 {
			merged[at].logit, merged[at].votes = max(merged[at].logit, g.logit), merged[at].votes+g.votes
		} else {
			merged = append(merged, g)
		}
	}
	return merged
}
