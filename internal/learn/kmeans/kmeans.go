// Package kmeans clusters unit vectors by cosine (spherical k-means).
package kmeans

import (
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
)

// Fit returns k unit centres [k, width]. It stops when no row changes its cluster, or after the given number of rounds.
func Fit(rows vector.Rows, k, rounds int, r *random.Stream) (centres []float32) {
	centres = seeds(rows, k, r)
	var before []int
	for range rounds {
		clusters, _ := Assign(rows, centres)
		if slices.Equal(clusters, before) {
			break
		}
		before = clusters
		for i, row := range rows.All { // the old centre counts as a member, so an empty cluster keeps it
			centre := centres[clusters[i]*rows.Width:]
			for j, v := range row {
				centre[j] += v
			}
		}
		for centre := range slices.Chunk(centres, rows.Width) {
			vector.Normalise(centre)
		}
	}
	return centres
}

// Assign returns each row's nearest centre and its cosine to it.
func Assign(rows vector.Rows, centres []float32) (clusters []int, cosines []float32) {
	clusters, cosines = make([]int, rows.Len), make([]float32, rows.Len)
	rows.Products(centres, 1, func(i int, products []float32) {
		clusters[i] = vector.Argmax(products)
		cosines[i] = products[clusters[i]]
	})
	return clusters, cosines
}

// seeds chooses the first centres by greedy k-means++ (Arthur and Vassilvitskii 2007). Each step draws a few rows that are far from the centres so far,
// and keeps the one that brings the other rows closest.
func seeds(rows vector.Rows, k int, r *random.Stream) []float32 {
	const tries = 6
	chosen, nearest := make([]int, k), slices.Repeat([]float32{-1}, rows.Len)
	cumulative, cosines := make([]float64, rows.Len), make([][tries]float32, rows.Len)
	for step := range chosen {
		total := 0.0
		for i, cosine := range nearest {
			total += float64((1 - cosine) * (1 - cosine))
			cumulative[i] = total
		}
		candidates, gains := make([]int, tries), make([]float32, tries)
		for c := range candidates {
			i, _ := slices.BinarySearch(cumulative, r.Float64()*total)
			candidates[c] = min(i, rows.Len-1)
		}
		rows.Products(rows.Pick(candidates).Copy(nil), 1, func(i int, products []float32) {
			cosines[i] = [tries]float32(products)
			for c, cosine := range products {
				gains[c] += max(0, cosine-nearest[i])
			}
		})
		best := vector.Argmax(gains)
		for i := range nearest {
			nearest[i] = max(nearest[i], cosines[i][best])
		}
		chosen[step] = candidates[best]
	}
	return rows.Pick(chosen).Copy(nil)
}
