package review

import (
	"cmp"
	"math"
	"slices"
)

// Twins are two classes that the features cannot distinguish: probably one class under two names.
type Twins struct {
	Classes [2]int  // ascending
	Score   float64 // 1: no better than chance
}

// findTwins tests each class against the one that its images most often resemble.
func findTwins(guesses [][]guess, members [][]int) (found []Twins) {
	const (
		chance = 0.65 // area under the ROC curve that counts as none
		apart  = 0.8  // and one that it must be below with 95% confidence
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

// leads are how far the logit of each image's label is above that of another class, ascending.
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

// separation is the area under the ROC curve of two classes, from their leads over each other, and its standard deviation by chance (Mann and Whitney).
func separation(a, b []float64) (area, deviation float64) {
	if min(len(a), len(b)) < 10 { // a head on so few cannot distinguish similar classes either
		return 1, 0
	}
	pairs := float64(len(a)) * float64(len(b))
	for _, lead := range a {
		worse, _ := slices.BinarySearch(b, -lead)
		area += float64(len(b)-worse) / pairs
	}
	return area, math.Sqrt(float64(len(a)+len(b)+1) / (12 * pairs))
}

// mergeTwins makes one guess of those for classes that are the same, so that neither label counts as wrong.
func mergeTwins(guesses []guess, same partition) []guess {
	merged := guesses[:0]
	for _, g := range guesses {
		if at := slices.IndexFunc(merged, func(m guess) bool { return same.root(m.class) == same.root(g.class) }); at >= 0 {
			merged[at].logit, merged[at].votes = max(merged[at].logit, g.logit), merged[at].votes+g.votes
		} else {
			merged = append(merged, g)
		}
	}
	return merged
}
