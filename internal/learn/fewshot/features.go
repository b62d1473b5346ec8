package fewshot

import (
	"math"
	"slices"
)

// read returns a copy of the features of some images, which are ascending.
func (p *Problem) read(images []int) ([]float32, error) {
	if p.Read != nil {
		return p.Read(images)
	}
	rows := make([]float32, 0, len(images)*p.Width)
	for _, image := range images {
		rows = append(rows, p.Features[image*p.Width:][:p.Width]...)
	}
	return rows, nil
}

// batch is the number of images that are read at once.
const batch = 256

// batches visits copies of the features of all images, n at a time from the first.
func (p *Problem) batches(visit func(first, n int, rows []float32)) error {
	for first := 0; first < len(p.Labels); first += batch {
		images := make([]int, min(batch, len(p.Labels)-first))
		for i := range images {
			images[i] = first + i
		}
		rows, err := p.read(images)
		if err != nil {
			return err
		}
		visit(first, len(images), rows)
	}
	return nil
}

// sample chooses evenly spread images, ascending: at most so many with a label, shared among the classes, and as many without.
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

// standardise centres rows, and gives them the usual length on average. It returns what it subtracted, and then multiplied by.
func standardise(rows []float32, width int) (mean []float64, scale float64) {
	mean, count, squares := make([]float64, width), float64(len(rows)/width), 0.0
	for i, v := range rows {
		mean[i%width] += float64(v) / count
	}
	for i, v := range rows {
		d := float64(v) - mean[i%width]
		squares += float64(d * d)
	}
	if squares > 1e-20 {
		scale = length / math.Sqrt(squares/count)
	}
	for i, v := range rows {
		rows[i] = float32((float64(v) - mean[i%width]) * scale)
	}
	return mean, scale
}

// normalise gives each row that is not zero the length 1.
func normalise(rows []float32, width int) {
	for row := range slices.Chunk(rows, width) {
		squares := 0.0
		for _, v := range row {
			squares += float64(float64(v) * float64(v))
		}
		for j, v := range row {
			if squares > 0 {
				row[j] = float32(float64(v) / math.Sqrt(squares))
			}
		}
	}
}
