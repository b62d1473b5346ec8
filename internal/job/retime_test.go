package job_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/job"
)

const retimedJob = `
name: retimed
dataset: {train: data}
teacher: {model: teacher, once: true}
student: {size: 320, train_size: 224}
views: {stored: true, repeat: 3, mix: 0.5}
epochs: 10
retime: {after: [20, 50], steps: [300, 200]}
`

func TestFollows(t *testing.T) {
	first := &job.Spec{Steps: 100}
	second := first.WithLength(10, 50)
	third := second.WithLength(20, 60)
	if !second.Follows(first) || !third.Follows(first) || !third.Follows(second) {
		t.Error("a job with a later change of length does not follow the earlier one")
	}
	if first.Follows(first) || second.Follows(third) || third.Follows(first.WithLength(10, 51)) || second.Follows(&job.Spec{Steps: 101}) {
		t.Error("a job follows itself, a later one or another one")
	}
}

func TestContinues(t *testing.T) {
	s, err := job.Decode([]byte(retimedJob), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	for at, want := range map[[2]int]bool{{0, 20}: true, {0, 21}: false, {1, 50}: true, {1, 51}: false, {2, 199}: true} {
		if got := s.Continues(s.Retimed(at[0]).Digest(), at[1]); got != want {
			t.Errorf("from step %d of the job with %d changes: %t", at[1], at[0], got)
		}
	}
}

func TestOverridesDropWhatWasChosenForTheOldValue(t *testing.T) {
	s, err := job.Decode([]byte(retimedJob), "job.yaml", []string{"epochs=20", "student.size=96"})
	if err != nil || s.Retime.Steps != nil || s.Student.TrainSize != 0 {
		t.Errorf("%+v, error %v", s, err)
	}
}

func TestFaultsOfViewsAndLengths(t *testing.T) {
	for override, want := range map[string]string{
		"retime.after=[20]":      "one length for each change",
		"retime.after=[50, 20]":  "increasing order",
		"retime.steps=[300, 50]": "an integer above",
		"student.train_size=400": "up to student.size",
		"teacher.once=false":     "requires teacher.once",
		"teacher.model=rows.npy": "cannot see new views",
		"views.repeat=0":         "requires views.repeat",
		"task=tags":              "has no stored views",
	} {
		if _, err := job.Decode([]byte(retimedJob), "job.yaml", []string{override}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", override, err)
		}
	}
}

func TestChooseSizeNeedsTwoSizes(t *testing.T) {
	file := []byte(strings.Replace(retimedJob, "train_size: 224", "train_size: 224, choose_size: true", 1))
	for override, want := range map[string]bool{"seed=2": true, "student.size=256": false, "student.train_size=192": false} {
		if s, err := job.Decode(file, "job.yaml", []string{override}); err != nil || s.Student.ChooseSize != want {
			t.Errorf("%s: %+v, %v", override, s, err)
		}
	}
	_, err := job.Decode(file, "job.yaml", []string{"student.train_size=0", "student.choose_size=true"})
	if !strings.Contains(fmt.Sprint(err), "student.train_size, which is not set") {
		t.Errorf("without train_size: %v", err)
	}
}
