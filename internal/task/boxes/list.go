package boxes

import (
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
)

// This file holds boxes that a network has decoded itself, or that are stored as numbers.

// ListWidth is the number of values of a listed box: its class, its score and its edges.
const ListWidth = 6

// List returns some boxes as values.
func List(found []Found) (values []float32) {
	for _, f := range found {
		values = append(values, float32(f.Class), float32(f.Score), float32(f.Box[0]), float32(f.Box[1]), float32(f.Box[2]), float32(f.Box[3]))
	}
	return values
}

// Listed is the inverse of List, for the boxes that have at least some score.
func Listed(values []float32, least float64) (found []Found) {
	for row := range slices.Chunk(values, ListWidth) {
		if score := float64(row[1]); score >= least {
			found = append(found, Found{int(row[0]), score, target.Rect(vector.Convert[float64](row[2:]))})
		}
	}
	return found
}
