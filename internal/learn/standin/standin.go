// Package standin lets a student's features be compared with stored features of its teacher, by translating the thresholds on their cosines.
package standin

import (
	"encoding/json"
	"errors"
	"math"
	"slices"

	"pupil/internal/base/schema"
	"pupil/internal/kernel/vector"
)

// File holds a Record in a student's folder.
const File = "teacher.json"

const version = 1

// Record says whose place a student can take.
type Record struct {
	Version int    `json:"version"`
	Student string `json:"student"` // digest
	Teacher string `json:"teacher"` // digest

	// Cosines are pairs that correspond, in rising order: a cosine between two of the teacher's features, and one between the student's and the teacher's.
	Cosines [][2]float64 `json:"cosines"`
}

// Fit returns a record without digests, from both networks' unit features [images, width] of at least one image. Two cosines correspond if equally many
// pairs of different images reach them. The last pair is for an image with itself.
func Fit(teacher, student []float32, width int) Record {
	const enough = 10 // pairs above a quantile
	var own, mixed []float64
	same, n := 0.0, len(teacher)/width
	for i := range n {
		t, s := teacher[i*width:][:width], student[i*width:][:width]
		same += vector.Dot(s, t) / float64(n)
		for other := range slices.Chunk(teacher[:i*width], width) {
			own, mixed = append(own, vector.Dot(t, other)), append(mixed, vector.Dot(s, other))
		}
	}
	slices.Sort(own)
	slices.Sort(mixed)
	r := Record{Version: version}
	for _, part := range []int{2, 10, 100, 1000} {
		above := len(own) / part
		if at := len(own) - above; above >= enough && own[at] < 1 {
			r.Cosines, same = append(r.Cosines, [2]float64{own[at], mixed[at]}), max(same, mixed[at])
		}
	}
	r.Cosines = append(r.Cosines, [2]float64{1, same})
	return r
}

// Encode returns the JSON of a record that Decode has read, or "" for nil.
func (r *Record) Encode() string {
	if r == nil {
		return ""
	}
	data, _ := json.Marshal(r) // its numbers are finite
	return string(data)
}

// Decode reads a record's JSON.
func (r *Record) Decode(data []byte) error {
	if err := schema.Decode(data, version, r); err != nil {
		return err
	}
	if len(r.Cosines) == 0 || slices.ContainsFunc(r.Cosines, func(c [2]float64) bool { return max(math.Abs(c[0]), math.Abs(c[1])) > 1.01 }) {
		return errors.New("cosines must have pairs of numbers from -1 to 1")
	}
	return nil
}

// Threshold returns the student's threshold that corresponds to one of the teacher, by linear interpolation.
func (r *Record) Threshold(teacher float64) float64 {
	low := [2]float64{-1, -1}
	for _, high := range r.Cosines {
		if teacher <= high[0] && high[0] > low[0] {
			return low[1] + (teacher-low[0])*(high[1]-low[1])/(high[0]-low[0])
		}
		low = high
	}
	return teacher // which no image reaches
}
