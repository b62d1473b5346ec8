package job_test

import (
	"strings"
	"testing"

	"pupil/internal/job"
)

func TestEdit(t *testing.T) {
	const file = "# heading\nname: a # kept\nepochs: 3\nviews:\n  student:\n    flip: 0.5 # replaced\n"
	got, err := job.Edit([]byte(file), "a.yaml", []string{"steps=4", "views.student.flip=0", "views.student.crop.scale=[1, 1]", "dataset.train=007"})
	const want = "# heading\nname: a # kept\nviews:\n  student:\n    flip: 0 # from --set\n    crop:\n      scale: [1, 1] # from --set\n" +
		"steps: 4 # from --set\ndataset:\n  train: \"007\" # from --set\n"
	if err != nil || string(got) != want {
		t.Errorf("%v\n%s", err, got)
	}
	for override, want := range map[string]string{"views.student.flop=0": "flip", "views.student.flip=2": "views.student.flip", "flip": "key=value"} {
		if _, err := job.Edit([]byte(file), "a.yaml", []string{override}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", override, err)
		}
	}
}

func TestAugmentationThatIsOffInPart(t *testing.T) {
	const file = `{name: a, dataset: {train: t}, steps: 1, teacher: {model: m, once: true}, student: {size: 64, train_size: 48},
  views: {stored: true, repeat: 2, policy: nested, teacher: {flip: 0.5, crop: {scale: [0.3, 1]}}, student: {flip: 0.5, crop: {scale: [0.7, 1]}}}}`
	for overrides, want := range map[string]string{
		"seed=1":                "",
		"views.student.flip=0":  "views.teacher.flip",
		"views.student.crop={}": "views.teacher.crop",
		"views.student.crop={} views.teacher.crop={}": "student.train_size",
	} {
		s, err := job.Decode([]byte(file), "a.yaml", strings.Fields(overrides))
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, w := range s.Warnings() {
			if key, _, _ := strings.Cut(w, ":"); strings.HasPrefix(key, "views") || strings.HasPrefix(key, "student") {
				got += key
			}
		}
		if got != want {
			t.Errorf("%s: %q", overrides, s.Warnings())
		}
	}
}
