package job_test

import (
	"strings"
	"testing"

	"pupil/internal/job"
)

func TestComponents(t *testing.T) {
	const file = `{name: a, task: boxes, steps: 1, batch: 8, lanes: 2, dataset: {train: a}, teacher: {model: b, head: {fit: true, components: 32}},
 student: {architecture: resnet10, size: 64, decoder: 8}, views: {student: {flip: 0.5}}, loss: [{name: cross_entropy}, {features: map}]}`
	s, err := job.Decode([]byte(file), "job.yaml", nil)
	if err != nil {
		t.Fatal(err)
	}
	if w := s.Warnings(); len(w) > 0 {
		t.Errorf("warnings: %q", w)
	}
	for override, want := range map[string]string{
		"teacher.head.components=0":    "or map with teacher.head.components",
		"loss.1.features=pooled":       "or map with teacher.head.components",
		"loss=[{name: cross_entropy}]": "has no effect without a term",
		"teacher.head.labelled=5":      "patch features of every image",
		"teacher.head.own=true":        "only for the task classes",
		"task=classes":                 "components: is only for the tasks masks and boxes",
	} {
		if _, err := job.Decode([]byte(file), "job.yaml", []string{override}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", override, err, want)
		}
	}
}
