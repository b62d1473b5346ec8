// Package boxfile lets any detector teach through a file of its results.
//
// Judge turns the results into certainties for the job's classes. The job keeps these in a file like one of features, which is uploaded and checked in the same
// way. That file has a row for each box, with its class, certainty and edges, and ends each image with a row of class -1.
package boxfile

import (
	"fmt"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/featurefile"
	"pupil/internal/task/boxes"
)

const width = 6 // of a row

// Save writes the boxes of some packed images, given their checksums and their numbers in the lesson. An image with the number -1 has no boxes. Save returns
// the file's SHA-256.
func (l *Lesson) Save(file string, sums []string, numbers []int) (string, error) {
	var names []string
	var values []float32
	for i, sum := range sums {
		var taught []boxes.Found
		if numbers[i] >= 0 {
			taught = l.images[numbers[i]]
		}
		for _, f := range slices.Concat(taught, l.unsought, []boxes.Found{{Class: -1}}) {
			names = append(names, sum)
			values = append(values, float32(f.Class), float32(f.Score), float32(f.Box[0]), float32(f.Box[1]), float32(f.Box[2]), float32(f.Box[3]))
		}
	}
	return featurefile.Write(file, names, width, values)
}

// read returns the boxes of a packed image that the file has.
func read(file *featurefile.Teacher, key uint64, classes int) (taught []boxes.Found, err error) {
	rows, err := file.Rows(key)
	if err != nil {
		return nil, err
	}
	sound := file.Width == width && len(rows) > 0 && rows[len(rows)-width] == -1
	for ; sound && len(rows) > width; rows = rows[width:] {
		f := boxes.Found{Class: int(rows[0]), Score: float64(rows[1]), Box: target.Rect(vector.Convert[float64](rows[2:width]))}
		box := f.Score > 0 && f.Score <= 1 && f.Box.Area() > 0 && f.Box.Within(target.Rect{0, 0, 1, 1}) == f.Box
		sound, taught = f.Class >= 0 && f.Class < classes && (box || f.Score == boxes.Unsought), append(taught, f)
	}
	if !sound {
		return nil, fmt.Errorf("%s does not have boxes for this job's classes; make the job with pupil init --teacher RESULTS", file.Name)
	}
	return taught, nil
}

// Answers returns the boxes of some of a dataset's images as a job's answers, given the keys of all. It also lists the images with a sure box of each class.
func Answers(file *featurefile.Teacher, images []int, keys []uint64, classes int) (answers []float32, showing [][]int, err error) {
	showing = make([][]int, classes)
	for _, image := range images {
		taught, err := read(file, keys[image], classes)
		if err != nil {
			return nil, nil, err
		}
		answers = boxes.AppendRows(answers, image, taught)
		for _, f := range taught {
			if of := showing[f.Class]; f.Score >= boxes.Sure && (of == nil || of[len(of)-1] != image) {
				showing[f.Class] = append(of, image)
			}
		}
	}
	return answers, showing, nil
}

// Target returns the boxes of a packed image that the file has, as its label.
func Target(file *featurefile.Teacher, key uint64, classes []string) (string, error) {
	taught, err := read(file, key, len(classes))
	return boxes.Target(taught, classes), err
}
