package recipe_test

import (
	"reflect"
	"testing"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/data/matters"
	"pupil/internal/job"
)

// Every kind of job preserves each property on request, with the minutes for stored views too.
func TestEveryJobPreservesWhatMatters(t *testing.T) {
	for name, example := range examples {
		for _, what := range []matters.Set{matters.Orientation, matters.Size, matters.Edges, matters.Colour} {
			s, _ := climbed(t, 120, func(w *recipe.Requirements) {
				*w = example
				w.Name, w.Train, w.Minutes, w.Distils, w.TeacherSeconds = name, "train", 120, true, 0.18
				w.Pictures.Whole, w.Pictures.Matters = true, what
			})
			if !intent.Kept(s).Any(what) || what == matters.Colour && s.Views.Mix > 0 || what == matters.Size && s.Views.Mosaic > 0 {
				t.Errorf("%s does not preserve %s: %+v at %d of %d pixels", name, what, s.Views, s.Student.TrainSize, s.Student.Size)
			}
		}
	}
}

// overridden is the job of climb with overrides, as the planner writes it.
func overridden(t *testing.T, minutes float64, set ...string) (*job.Spec, recipe.Summary) {
	t.Helper()
	o, err := intent.Read(set)
	if err != nil {
		t.Fatal(err)
	}
	r := climb(t, minutes, func(w *recipe.Requirements) { w.Overrides, w.Pictures.Whole = o, true })
	data, err := r.Encode()
	if err == nil {
		data, err = job.Edit(data, "job.yaml", set)
	}
	if err != nil {
		t.Fatal(err)
	}
	s, err := job.Decode(data, "job.yaml", nil)
	if err != nil {
		t.Fatalf("%v\n%s", err, data)
	}
	if again, err := job.Decode(data, "job.yaml", set); err != nil || again.Digest() != s.Digest() || s.Warnings() != nil {
		t.Errorf("%q: the run makes another job of the file, or warns: %v, %q", set, err, s.Warnings())
	}
	return s, r.Summary()
}

func TestAnOverrideMeansTheSameAsTheFlag(t *testing.T) {
	for override, what := range map[string]matters.Set{
		"views.student.flip=0":           matters.Orientation,
		"views.teacher.flip=0":           matters.Orientation,
		"views.student.crop.scale=[1,1]": matters.Size | matters.Edges,
		"views.student.crop={}":          matters.Size | matters.Edges,
		"views.student.brightness=0":     matters.Colour,
		"views.student.hue=0":            matters.Colour,
		"views.student.flip=0.5":         0,
		"views.whole=true":               0,
	} {
		want, _ := climbed(t, 120, func(w *recipe.Requirements) { w.Pictures.Whole, w.Pictures.Matters = true, what })
		if got, _ := overridden(t, 120, override); !reflect.DeepEqual(got, want) {
			t.Errorf("%s gives\n%+v\nand not, as with %q,\n%+v", override, got, what, want)
		}
	}
}

func TestThePlanFollowsItsOverrides(t *testing.T) {
	if s, summary := overridden(t, 30, "views.student.crop.scale=[0.9,1]"); s.Student.TrainSize != 0 || s.Views.Stored || s.Views.Student.Crop.Scale[0] != 0.9 {
		t.Errorf("slight crops: %+v, %+v", summary, s.Views)
	}
	if s, summary := overridden(t, 30, "student.size=96"); s.Student.TrainSize != 0 || summary.Size != 96 || summary.Minutes < 15 {
		t.Errorf("a size: %+v", summary)
	}
	if s, summary := overridden(t, 120, "epochs=5"); s.Views.Stored || summary.Epochs != 5 || summary.Minutes > 5 {
		t.Errorf("a few epochs, which could not learn many views: %+v", summary)
	}
	if _, summary := overridden(t, 3, "steps=150", "batch=16"); summary.Epochs != 2 {
		t.Errorf("a number of steps: %+v", summary)
	}
}
