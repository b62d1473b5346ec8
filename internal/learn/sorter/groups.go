package sorter

import (
	"math"
	"slices"

	"pupil/internal/base/random"
)

// Member is an image's place in a group of similar ones.
type Member struct {
	Group   int
	Typical float32 // its cosine to the group's centre
}

// Group clusters images by spherical k-means. Labels play no part, so groups stay as they are while someone labels.
func Group(features [][]float32) []Member {
	const sample, rounds, most = 4000, 12, 60
	if len(features) == 0 {
		return nil
	}
	units, all := directions(features), upTo(len(features))
	some := spread(all, sample)
	centres := seeds(units, some, min(most, int(math.Ceil(math.Sqrt(float64(len(features))/2)))))
	for range rounds {
		sums, width := slices.Clone(centres), len(units[0]) // a centre without members stays
		for at, cosines := range products(units, some, centres) {
			sum := sums[argmax(cosines)*width:]
			for j, v := range units[some[at]] {
				sum[j] += v
			}
		}
		for centre := range slices.Chunk(sums, width) {
			normalise(centre)
		}
		centres = sums
	}
	members := make([]Member, len(features))
	for i, cosines := range products(units, all, centres) {
		members[i] = Member{argmax(cosines), slices.Max(cosines)}
	}
	return members
}

// seeds chooses k centres by greedy k-means++: of a few images that are far from all centres so far, the one that brings the others closest.
func seeds(units [][]float32, some []int, k int) (centres []float32) {
	const tries = 6
	r, nearest := random.New(random.PurposeClusters), slices.Repeat([]float32{-1}, len(some))
	for range k {
		cumulative, total := make([]float64, len(some)), 0.0
		for at, cosine := range nearest {
			total += float64((1 - cosine) * (1 - cosine))
			cumulative[at] = total
		}
		candidates, gains := make([]int, tries), make([]float32, tries)
		for c := range candidates {
			at, _ := slices.BinarySearch(cumulative, r.Float64()*total)
			candidates[c] = some[min(at, len(some)-1)]
		}
		rows := products(units, some, matrix(units, candidates))
		for at, cosines := range rows {
			for c, cosine := range cosines {
				gains[c] += max(0, cosine-nearest[at])
			}
		}
		best := argmax(gains)
		for at, cosines := range rows {
			nearest[at] = max(nearest[at], cosines[best])
		}
		centres = append(centres, units[candidates[best]]...)
	}
	return centres
}

// Likeness returns the cosine of each image to the mean of some of them.
func Likeness(features [][]float32, like []int) []float32 {
	units := directions(features)
	centre := mean(units, like)
	normalise(centre)
	return slices.Concat(products(units, upTo(len(units)), centre)...)
}

// directions are unit vectors from the mean. Raw cosines are near 1 wherever all images share a background.
func directions(features [][]float32) [][]float32 {
	all := upTo(len(features))
	centre := mean(features, all)
	units := slices.Collect(slices.Chunk(matrix(features, all), len(centre)))
	for _, row := range units {
		for j, m := range centre {
			row[j] -= m
		}
		normalise(row)
	}
	return units
}

func mean(rows [][]float32, some []int) []float32 {
	sum := make([]float32, len(rows[0]))
	for _, i := range some {
		for j, v := range rows[i] {
			sum[j] += v / float32(len(some))
		}
	}
	return sum
}

// normalise scales a vector to length 1, unless it is zero.
func normalise(v []float32) {
	var squares float32
	for _, x := range v {
		squares += x * x
	}
	if squares > 1e-30 {
		scale := float32(1 / math.Sqrt(float64(squares)))
		for j := range v {
			v[j] *= scale
		}
	}
}
