package recipe_test

import (
	"reflect"
	"testing"

	"pupil/coordinator/plan/recipe"
)

func TestSettings(t *testing.T) {
	text := "# Made by hand.\nname: x\ndataset:\n  train: train # 60 pictures\nstudent:\n  width: 0.5 # channel multiplier\n" +
		"views:\n  student:\n    crop:\n      scale: [0.25, 1] # random crops\nloss:\n  - name: kl\n    weight: 16\n"
	got, err := recipe.Settings([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	want := []recipe.Setting{
		{"student.width", "0.5", "channel multiplier"},
		{"views.student.crop.scale", "[0.25, 1]", "random crops"},
		{"loss.0.name", "kl", ""},
		{"loss.0.weight", "16", ""},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}
