package recipe_test

import (
	"reflect"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/job"
)

func fineTuning(t *testing.T, previous *recipe.Previous) *job.Spec {
	t.Helper()
	r, err := recipe.Choose(recipe.Requirements{
		Name: "more", Train: "train", Minutes: 1000, Previous: previous, Pictures: recipe.Pictures{Train: 1000, Classes: []int{500, 500}, Side: 100, Channels: 3},
		Start: &recipe.Model{Location: "start", Architecture: "mobilenet_v2", Width: 1, Size: 200, Channels: 3, Deep: true, Tuned: true},
	})
	if err != nil {
		t.Fatal(err)
	}
	r.Fit(0.1, 0)
	return jobOf(t, r)
}

func TestTunedStudentIsTrainedGentlyWithoutTeacher(t *testing.T) {
	if s := fineTuning(t, nil); !s.Student.FreezeNorms || s.Optimizer.LearningRate > 0.0006 {
		t.Errorf("%+v, %+v", s.Student, s.Optimizer)
	}
}

func TestUpdateKeepsAnEditedJob(t *testing.T) {
	old := fineTuning(t, nil)
	old.Student.Freeze, old.Views.Whole = 1, true
	v := &old.Views.Student
	v.Flip, v.Rotate, v.Occlude.Probability = 0, 15, 0.3
	s := fineTuning(t, &recipe.Previous{Job: old, Whole: true, Length: recipe.UpdateLength(20000, 10, 1000)})
	if !reflect.DeepEqual(s.Views, old.Views) || s.Student.Size != 200 || s.Student.Freeze != 1 || s.Epochs != 3 {
		t.Errorf("%v epochs of %+v with\n%+v, want\n%+v", s.Epochs, s.Student, s.Views, old.Views)
	}
}

func TestUpdateKeepsAChosenSize(t *testing.T) {
	old := fineTuning(t, nil)
	old.Student.Size, old.Student.TrainSize, old.Student.HalfEvery, old.Student.ChooseSize = 256, 200, 4, true
	if s := fineTuning(t, &recipe.Previous{Job: old}); s.Student.Size != 200 || s.Student.ChooseSize {
		t.Errorf("%+v", s.Student)
	}
}

// An update of unlabelled images spends its minutes on steps, even if the old job had stored views.
func TestUpdateOfUnlabelledImagesUsesItsMinutes(t *testing.T) {
	const step = 0.4 // seconds
	old := fineTuning(t, nil)
	old.Views.Stored, old.Views.Repeat = true, 4
	kept := job.Kept{Features: "kept/features.npy", SHA256: strings.Repeat("0", 64)}
	r, err := recipe.Choose(recipe.Requirements{
		Name: "more", Train: "train", Test: "test", Minutes: 10, Previous: &recipe.Previous{Job: old}, Head: true, Distils: true,
		Kept:     kept,
		Pictures: recipe.Pictures{Train: 1700, Held: 200, Classes: []int{500, 500}, Side: 400, Channels: 3},
		Start:    &recipe.Model{Location: "start", Architecture: "mobilenet_v3_large", Width: 1, Size: 224, Channels: 3, Deep: true, Tuned: true},
		Teacher:  &recipe.Model{Location: "teacher", Architecture: "dinov2", Size: 224, Patch: 14, Channels: 3, Features: 384},
	})
	if err != nil {
		t.Fatal(err)
	}
	r.Fit(step, 0)
	s := jobOf(t, r)
	if steps, _ := s.TotalSteps(1700); float64(steps)*step < 7*60 || s.Cooldown.Patience > 0 || s.Views.Stored || s.Teacher.Kept != kept || !s.Teacher.Head.Outliers {
		t.Errorf("%d steps with %+v, %+v and %+v", steps, s.Cooldown, s.Views, s.Teacher)
	}
}

// An update that trains afresh has the job of the first run, in all that decides what the student learns.
func TestUpdateAfreshRepeatsTheFirstRecipe(t *testing.T) {
	dino := &recipe.Model{Location: "teacher", Architecture: "dinov2", Size: 224, Patch: 14, Channels: 3, Features: 384}
	siglip := &recipe.Model{Location: "teacher", Architecture: "siglip", Size: 224, Patch: 16, Channels: 3, Features: 768}
	stock := &recipe.Model{Location: "start", Architecture: "mobilenet_v3_large", Width: 1, Size: 224, Channels: 3, Deep: true, Stock: true}
	for name, w := range map[string]recipe.Requirements{
		"labels":         {Minutes: 5, Start: stock},
		"random weights": {Minutes: 5},
		"a weak teacher": {Minutes: 5, Start: stock, Teacher: dino, Head: true, Weak: true},
		"stored views":   {Minutes: 20, Start: stock, Teacher: dino, Head: true, Distils: true, TeacherSeconds: 0.03},
		"patch features": {Minutes: 5, Start: stock, Teacher: siglip, Head: true, Distils: true, TeacherSeconds: 1},
	} {
		plan := func() *job.Spec {
			r, err := recipe.Choose(w)
			if err != nil {
				t.Fatal(err)
			}
			r.Descend(0.4, 0)
			return jobOf(t, r)
		}
		w.Name, w.Train, w.Pictures = "cats", "train", recipe.Pictures{Train: 1000, Classes: []int{500, 500}, Side: 400, Channels: 3}
		first := plan()
		s, random := first.Student, w.Start == nil
		w.Start = &recipe.Model{Location: "start", Architecture: s.Architecture, Width: s.Width, Size: s.Size, Channels: 3, Deep: true, Student: true, Tuned: s.FreezeNorms}
		w.Previous = &recipe.Previous{Job: first, Taught: w.Teacher != nil, Origin: &recipe.Origin{SHA256: strings.Repeat("0", 64), Random: random, Stock: !random}}
		w.Weak = recipe.HadWeakTeacher(first)
		again := plan()
		s.Init, s.Continues, s.Origin = "start", true, w.Previous.Origin.SHA256
		again.Student.Init = s.Init
		for _, pair := range [][2]any{{again.Student, s}, {again.Views, first.Views}, {again.Loss, first.Loss}, {again.Optimizer, first.Optimizer}} {
			if !reflect.DeepEqual(pair[0], pair[1]) {
				t.Errorf("%s: %+v, want %+v", name, pair[0], pair[1])
			}
		}
		if first.Views.Stored != (name == "stored views") {
			t.Errorf("%s: the first job has the views %+v", name, first.Views)
		}
	}
}
