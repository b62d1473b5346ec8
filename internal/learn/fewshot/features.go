package fewshot

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// From returns a problem whose features are a view.
func From(view vector.Rows, labels []int, classes, threads int) Problem {
	return Problem{Width: view.Width, Classes: classes, Labels: labels, Threads: threads, view: &view}
}

// rows returns the features of a problem that has no Read.
func (p *Problem) rows() vector.Rows {
	if p.view != nil {
		return *p.view
	}
	return vector.Flat(p.Features[:len(p.Labels)*p.Width], p.Width)
}

// read returns a copy of the features of the given images, which must be in ascending order.
func (p *Problem) read(images []int) ([]float32, error) {
	if p.Read != nil {
		return p.Read(images)
	}
	return p.rows().Pick(images).Copy(nil), nil
}

// only returns the problem of some images, which must be in ascending order.
func (p Problem) only(images []int) Problem {
	part := p
	part.Labels, part.Hints, part.Likeness, part.Sites = subset.Pick(p.Labels, images), pickRows(p.Hints, p.Classes, images), pickRows(p.Likeness, 1, images), pickRows(p.Sites, 1, images)
	part.Read = func(some []int) ([]float32, error) { return p.read(subset.Pick(images, some)) }
	if p.Names != nil {
		part.Names = &Names{Scores: pickRows(p.Names.Scores, p.Classes, images), Other: p.Names.Other}
	}
	return part
}

// pickRows copies some rows of a matrix, or returns nil for nil.
func pickRows[T any](matrix []T, width int, rows []int) (picked []T) {
	for i := 0; matrix != nil && i < len(rows); i++ {
		picked = append(picked, matrix[rows[i]*width:][:width]...)
	}
	return picked
}

// batches visits the features of all images in order: at once if they are in memory, otherwise in batches.
func (p *Problem) batches(visit func(first int, rows vector.Rows)) error {
	if p.Read == nil {
		visit(0, p.rows())
		return nil
	}
	for images := range slices.Chunk(subset.All(len(p.Labels)), 256*max(1, p.Threads)) {
		rows, err := p.Read(images)
		if err != nil {
			return err
		}
		visit(images[0], vector.Flat(rows, p.Width))
	}
	return nil
}

// sample returns evenly spaced images in ascending order: up to most labelled ones, divided equally among the classes, and up to most unlabelled ones.
func sample(labels []int, classes, most int) (chosen []int) {
	counts, seen := make([]int, classes+1), make([]int, classes+1)
	for _, label := range labels {
		counts[label+1]++
	}
	for image, label := range labels {
		room, n := max(1, most/classes), counts[label+1]
		if label < 0 {
			room = most
		}
		if seen[label+1]++; seen[label+1]*room/n > (seen[label+1]-1)*room/n {
			chosen = append(chosen, image)
		}
	}
	return chosen
}

// standardise centres the rows and scales their root mean square length to the constant length. If the last features are from a second network,
// each network gets half of the squared length. It returns each feature's mean and factor.
func standardise(rows []float32, width, second int) (mean, scale []float64) {
	mean, count := make([]float64, width), float64(len(rows)/width)
	for i, v := range rows {
		mean[i%width] += float64(v) / count
	}
	networks := []int{width}
	if second > 0 {
		networks = []int{width - second, second}
	}
	for _, features := range networks {
		first, squares, factor := len(scale), 0.0, 0.0
		for row := range slices.Chunk(rows, width) {
			for j := first; j < first+features; j++ {
				d := float64(row[j]) - mean[j]
				squares += float64(d * d)
			}
		}
		if squares > 1e-20 {
			factor = length / math.Sqrt(float64(len(networks))*squares/count)
		}
		scale = append(scale, slices.Repeat([]float64{factor}, features)...)
	}
	for i, v := range rows {
		rows[i] = float32((float64(v) - mean[i%width]) * scale[i%width])
	}
	return mean, scale
}
