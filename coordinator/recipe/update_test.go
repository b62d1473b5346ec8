package recipe_test

import (
	"reflect"
	"testing"

	"pupil/coordinator/job"
	"pupil/coordinator/recipe"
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
