package fewshot

import (
	"slices"

	"pupil/internal/kernel/vector"
)

// This file finds the images of a site that show none of the classes.

const (
	strayDistance = 3   // times the median image's distance from its class
	nearEnough    = 0.2 // a distance that makes no stray, even where most images are near copies of each other
	separate      = 0.9 // nor does this share of the usual distance between two classes; about 1% of a site's own images are further
)

// markStrays finds the images that are much further from every class than most, by cosine distance to the site's own centroids, and evens out their answers.
// So it does with the images of some doubtful classes.
func (a *Adapted) markStrays(p Problem, doubtful []int) error {
	centroids, distances := make([]float32, p.Classes*p.Width), make([]float32, len(p.Labels))
	answer := func(image int) []float32 { return a.Answers[image*p.Classes:][:p.Classes] }
	err := p.batches(func(first int, rows vector.Rows) {
		for i, row := range rows.Map(vector.Normalise).All {
			centroid := centroids[max(0, vector.Argmax(answer(first+i)))*p.Width:]
			for j, v := range row {
				centroid[j] += v
			}
		}
	})
	if err != nil {
		return err
	}
	for centroid := range slices.Chunk(centroids, p.Width) {
		vector.Normalise(centroid)
	}
	err = p.batches(func(first int, rows vector.Rows) {
		rows.Map(vector.Normalise).Products(centroids, p.Threads, func(i int, cosines []float32) { distances[first+i] = 1 - slices.Max(cosines) })
	})
	limit := max(strayDistance*vector.Median(distances), nearEnough)
	if p.Term.current() {
		limit = max(limit, separate*separation(centroids, p.Width))
	}
	for image, distance := range distances {
		if a.Strays[image] = distance > limit || slices.Contains(doubtful, vector.Argmax(answer(image))); a.Strays[image] {
			copy(answer(image), slices.Repeat([]float32{1 / float32(p.Classes)}, p.Classes))
		}
	}
	return err
}

// separation returns the median cosine distance between two centroids. That of an empty class is zero, and does not count.
func separation(centroids []float32, width int) float32 {
	all := slices.DeleteFunc(slices.Collect(slices.Chunk(centroids, width)), func(c []float32) bool { return vector.Dot(c, c) == 0 })
	if len(all) < 2 {
		return 0
	}
	var distances []float32
	vector.List(all).Products(slices.Concat(all...), 1, func(i int, cosines []float32) {
		for _, cosine := range cosines[:i] {
			distances = append(distances, 1-cosine)
		}
	})
	return vector.Median(distances)
}
