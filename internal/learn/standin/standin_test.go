package standin_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/standin"
)

const width = 32

// features returns those of a teacher, and of a student that errs towards their mean and so finds all images more alike.
func features(seed uint64) (teacher, student []float32) {
	s := random.New(random.PurposeTest, seed)
	for range 400 {
		t, u := make([]float32, width), make([]float32, width)
		for i := range t {
			own := s.Uniform(-1, 1)
			t[i], u[i] = float32(0.5+own), float32(0.5+0.5*own+s.Uniform(-0.2, 0.2))
		}
		vector.Normalise(t)
		vector.Normalise(u)
		teacher, student = append(teacher, t...), append(student, u...)
	}
	return teacher, student
}

func TestThresholdKeepsFalseAccepts(t *testing.T) {
	const threshold = 0.68
	gallery, student := features(1)
	r := standin.Fit(gallery, student, width)
	passed := func(strangers []float32, least float64) (n float64) {
		for stranger := range slices.Chunk(strangers, width) {
			for entry := range slices.Chunk(gallery, width) {
				if vector.Dot(stranger, entry) >= least {
					n++
				}
			}
		}
		return n
	}
	teacher, student := features(2)
	want, unchanged, got := passed(teacher, threshold), passed(student, threshold), passed(student, r.Threshold(threshold))
	if unchanged < 3*want || math.Abs(got-want) > 0.3*want {
		t.Errorf("the teacher accepts %g pairs, and the student %g, or %g with the teacher's threshold", want, got, unchanged)
	}
	for _, images := range []int{1, 400} {
		exact := standin.Fit(teacher[:images*width], teacher[:images*width], width)
		if got := exact.Threshold(threshold); math.Abs(got-threshold) > 1e-6 {
			t.Errorf("an exact copy gets the threshold %g from %d images", got, images)
		}
	}
}

func TestDamagedRecords(t *testing.T) {
	for _, text := range []string{`{"version": 1}`, `{"version": 1, "cosines": [[1, 7]]}`, `{"version": 2, "cosines": [[1, 1]]}`} {
		if new(standin.Record).Decode([]byte(text)) == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}
