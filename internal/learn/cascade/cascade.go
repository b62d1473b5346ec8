// Package cascade has the rule by which a student passes images on to its teacher, and the file that stores it.
//
// A cascade's folder is that of its student, with a File and a TeacherFolder. An image goes to the teacher if the student's two best logits are close.
// In the same way a quick student, which has a QuickFile, may pass images on to the student.
package cascade

import (
	"errors"
	"math"
	"slices"
	"sort"

	"pupil/internal/base/schema"
)

// The parts of a cascade's folder besides the student's files.
const (
	File          = "cascade.json"
	TeacherFolder = "teacher" // a model with its head
)

// The networks that can answer.
const (
	Student = "student"
	Teacher = "teacher"
)

// Version is that of the File, and of the VariantFile.
const Version = 1

// Record is the content of the File.
type Record struct {
	Version int    `json:"version"`
	Student string `json:"student"`          // digest
	Teacher string `json:"teacher"`          // digest of the TeacherFolder's network
	Head    string `json:"head"`             // SHA-256 of its head's file
	Source  string `json:"source,omitempty"` // teacher.sha256 of the job that it was copied from

	Original string `json:"original,omitempty"` // the unsure.Teacher that it was rounded from; "": it is in float32

	Threshold float64 `json:"threshold"` // an image with a smaller Gap goes to the teacher
	Gaps      Gaps    `json:"gaps"`
}

// Decode reads a File.
func Decode(data []byte) (r Record, err error) {
	if err := schema.Decode(data, Version, &r); err != nil {
		return r, err
	}
	if r.Student == "" || r.Teacher == "" || r.Threshold < 0 || len(r.Gaps) == 0 || !slices.IsSorted(r.Gaps) || r.Gaps[0] < 0 {
		return r, errors.New("it needs both networks' digests, a threshold of at least 0, and gaps in ascending order")
	}
	return r, nil
}

// Gap is the difference between the two largest logits, before any temperature.
func Gap(logits []float32) float64 {
	first, second := math.Inf(-1), math.Inf(-1)
	for _, v := range logits {
		first, second = max(first, float64(v)), max(second, min(first, float64(v)))
	}
	return first - second
}

// Gaps are those of images that the student has not learned, in ascending order.
type Gaps []float64

// Share is the part of the images that a threshold sends to the teacher.
func (g Gaps) Share(threshold float64) float64 {
	return float64(sort.SearchFloat64s(g, threshold)) / float64(len(g))
}

// Threshold is the inverse of Share. With a share of 0 no image goes to the teacher, and with 1 all do, also new ones.
func (g Gaps) Threshold(share float64) float64 {
	if share <= 0 {
		return 0
	} else if share >= 1 {
		return math.MaxFloat32
	}
	place := share * float64(len(g)) // lies between the last image that goes, and the first that stays
	below, above := g[max(0, int(math.Round(place))-1)], g[min(len(g)-1, int(math.Round(place)))]
	return (below + above) / 2
}
