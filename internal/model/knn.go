package model

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/neighbour"
)

// KNN is the accuracy of weighted k-nearest-neighbour classification, as DINO measures features (Caron et al. 2021,
// after Wu et al. 2018): features are scaled to length 1; each of the k training images nearest to a test image by cosine
// votes for its label with the weight exp(cosine / temperature). Equal distances and votes go to the smaller index.
func KNN(train, test Features, k int, temperature float64, threads int) (float64, error) {
	right, err := Neighbours(train, test, []int{k}, temperature, threads)
	if err != nil {
		return 0, err
	}
	return right[0].Top1, nil
}

// Share is how often a label is the first guess, and among the first five.
type Share struct {
	Top1 float64 `json:"top1"`
	Top5 float64 `json:"top5"`
}

// Neighbours is KNN for several numbers of neighbours.
func Neighbours(train, test Features, ks []int, temperature float64, threads int) ([]Share, error) {
	if train.Width != test.Width || train.Width < 1 {
		return nil, fmt.Errorf("k-NN: features of width %d and %d", train.Width, test.Width)
	}
	classes := 0
	for _, set := range [][]int{train.Labels, test.Labels} {
		for i, l := range set {
			if l < 0 {
				return nil, fmt.Errorf("k-NN needs labels; image %d has none", i)
			}
			classes = max(classes, l+1)
		}
	}
	for _, k := range ks {
		if k < 1 || k > len(train.Labels) {
			return nil, fmt.Errorf("k-NN: %s of %s", plural.Count(k, "neighbour"), plural.Count(len(train.Labels), "training image"))
		}
	}
	if len(test.Labels) == 0 || len(ks) == 0 {
		return nil, fmt.Errorf("k-NN: there are no test images")
	}
	ranks := make([]int, len(ks)*len(test.Labels)) // of the label among the votes, [ks, images]
	queries := test.Rows().Map(vector.Normalise)
	neighbour.Search(queries, Unit(train.Values, train.Width), slices.Max(ks), threads, func(i int, nearest neighbour.List) {
		votes := make([]float64, classes)
		for at, k := range ks {
			clear(votes)
			for _, n := range nearest[:k] {
				votes[train.Labels[n.Index]] += math.Exp(float64(n.Cosine) / temperature)
			}
			ranks[at*len(test.Labels)+i] = Rank(votes, test.Labels[i])
		}
	})
	var shares []Share
	for row := range slices.Chunk(ranks, len(test.Labels)) {
		shares = append(shares, Share{shareBelow(row, 1), shareBelow(row, 5)})
	}
	return shares, nil
}

// shareBelow returns the share of the ranks that are below limit.
func shareBelow(ranks []int, limit int) float64 {
	return float64(len(subset.Where(len(ranks), func(i int) bool { return ranks[i] < limit }))) / float64(len(ranks))
}

// Rank is how many classes have a higher score than a label, or an equal one and a smaller index.
func Rank(scores []float64, label int) (rank int) {
	for c, v := range scores {
		if v > scores[label] || v == scores[label] && c < label {
			rank++
		}
	}
	return rank
}

// Unit returns the rows of v [n, width] scaled to length 1, in float64; a row of zeros stays.
func Unit(v []float32, width int) []float32 {
	out := make([]float32, len(v))
	vector.Flat(v, width).Map(vector.Normalise).Copy(out)
	return out
}
