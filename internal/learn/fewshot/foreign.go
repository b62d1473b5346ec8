package fewshot

import (
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// foreign marks the unlabelled images that seem to be of related classes which the labels lack, such as other models of car. They are further from every
// class's centroid than nine in ten labelled images are. A tenth of the classes' own images are that far too, so it marks none unless clearly more are.
// It also returns how many are that far.
func foreign(p Problem) (_ []bool, far int, err error) {
	const references, fewest, tail = 4000, 3, 0.1
	known := slices.DeleteFunc(sample(p.Labels, p.Classes, references), func(image int) bool { return p.Labels[image] < 0 })
	labels, marks := subset.Pick(p.Labels, known), make([]bool, len(p.Labels))
	if !p.Open || !slices.Contains(p.Labels, -1) || slices.ContainsFunc(subset.ByClass(labels, p.Classes), func(m []int) bool { return len(m) < fewest }) {
		return marks, 0, nil
	}
	rows, err := p.read(known)
	if err != nil {
		return nil, 0, err
	}
	mean, scale := standardise(rows, p.Width, p.Second)
	centroids, _, own := centroidsOf(rows, labels, p.Classes)
	slices.Sort(own)
	least := own[int(tail*float64(len(own)))]
	err = p.batches(func(first int, rows vector.Rows) {
		rows.Map(direction(mean, scale)).Products(centroids, p.Threads, func(i int, cosines []float32) {
			marks[first+i] = p.Labels[first+i] < 0 && slices.Max(cosines) < least
		})
	})
	count := func(is func(int) bool) int { return len(subset.Where(len(marks), is)) }
	far, unlabelled := count(func(i int) bool { return marks[i] }), float64(count(func(i int) bool { return p.Labels[i] < 0 }))
	deviation := math.Sqrt(tail * (1 - tail) * (1/float64(len(own)) + 1/unlabelled))
	if float64(far)/unlabelled < tail+max(tail, 4*deviation) {
		clear(marks)
	}
	return marks, far, err
}

// direction returns a function that centres and scales a row of features, and gives it unit length.
func direction(mean, scale []float64) func(row []float32) {
	return func(row []float32) {
		for j, v := range row {
			row[j] = float32((float64(v) - mean[j]) * scale[j])
		}
		vector.Normalise(row)
	}
}

// centroidsOf returns the direction of each class. It also returns each row's cosine to that of its own class, and its highest cosine to any, when the row
// itself is left out. It normalises the rows.
func centroidsOf(rows []float32, labels []int, classes int) (centroids, own, nearest []float32) {
	width := len(rows) / len(labels)
	sums := make([]float32, classes*width)
	for i, label := range labels {
		vector.Normalise(rows[i*width:][:width])
		for j, v := range rows[i*width:][:width] {
			sums[label*width+j] += v
		}
	}
	centroids, own, nearest = slices.Clone(sums), make([]float32, len(labels)), make([]float32, len(labels))
	for centroid := range slices.Chunk(centroids, width) {
		vector.Normalise(centroid)
	}
	vector.Flat(rows, width).Products(centroids, 1, func(i int, cosines []float32) {
		row, rest := rows[i*width:][:width], slices.Clone(sums[labels[i]*width:][:width])
		for j, v := range row {
			rest[j] -= v
		}
		vector.Normalise(rest)
		cosines[labels[i]] = float32(vector.Dot(row, rest))
		own[i], nearest[i] = cosines[labels[i]], slices.Max(cosines)
	})
	return centroids, own, nearest
}
