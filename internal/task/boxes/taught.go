package boxes

import (
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/task/scene"
)

// This file holds the boxes of a teacher that detects. Their scores are certainties, and a job stores them as rows of numbers.

// Sure is the certainty from which a teacher's box counts as an object.
const Sure = 0.5

// Unsought is the certainty of a row that is no box, but says that the teacher does not know its class. The image then teaches nothing about that class.
const Unsought = -1

// RowWidth is the length of a row: the number of an image, a class, a certainty and a box. Each image that the teacher has seen starts with a row of class -1.
const RowWidth = 7

// MostImages is the number of images whose numbers a row can hold.
const MostImages = 1 << 24

// AppendRows adds the rows of an image.
func AppendRows(rows []float32, image int, taught []Found) []float32 {
	rows = append(rows, float32(image), -1, 0, 0, 0, 0, 0)
	for _, f := range taught {
		rows = append(rows, float32(image), float32(f.Class), float32(f.Score), float32(f.Box[0]), float32(f.Box[1]), float32(f.Box[2]), float32(f.Box[3]))
	}
	return rows
}

// FromRows returns the boxes of each of some images. Those of an image that the teacher has not seen are nil.
func FromRows(rows []float32, images int) [][]Found {
	all := decodeRows(rows, images)
	for image := range all {
		all[image] = slices.DeleteFunc(all[image], func(f Found) bool { return f.Score == Unsought })
	}
	return all
}

// decodeRows is FromRows that keeps the Unsought rows.
func decodeRows(rows []float32, images int) [][]Found {
	all := make([][]Found, images)
	for row := range slices.Chunk(rows, RowWidth) {
		if of := &all[int(row[0])]; row[1] < 0 {
			*of = []Found{}
		} else {
			*of = append(*of, Found{int(row[1]), float64(row[2]), target.Rect{float64(row[3]), float64(row[4]), float64(row[5]), float64(row[6])}})
		}
	}
	return all
}

// Taught implements scene.Detected.
func (Task) Taught(rows []float32, images, classes int, confidence float64) []scene.Taught {
	labels := make([]scene.Taught, images)
	for image, taught := range decodeRows(rows, images) {
		if taught == nil {
			continue
		}
		var unsought []bool
		objects := make([]object, 0, len(taught))
		for _, f := range taught {
			if f.Score == Unsought {
				unsought = append(unsought, make([]bool, classes-len(unsought))...)
				unsought[f.Class] = true
				continue
			}
			objects = append(objects, object{f.Class, f.Box, f.Score < confidence, f.Score})
		}
		l := newLabel(objects, classes)
		labels[image], l.unsought = l, unsought
	}
	return labels
}

// Target returns a teacher's boxes as an image's label, in which neither finding nor missing a doubtful one counts.
func Target(taught []Found, classes []string) string {
	var o target.Objects
	for _, f := range taught {
		if f.Score == Unsought {
			o.Unsought = append(o.Unsought, classes[f.Class])
			continue
		}
		o.Boxes = append(o.Boxes, target.Box{Class: classes[f.Class], Box: f.Box, Crowd: f.Score < Sure})
	}
	return o.Encode()
}
