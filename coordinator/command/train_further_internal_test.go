package command

import (
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
)

func TestGoingFurther(t *testing.T) {
	c := plan.Config{Pictures: "photos", Folder: "cars/", Unlabelled: "more", Minutes: 30}
	for student, want := range map[float64]string{
		0.80: "  coordinator train photos cars-longer --start-from cars/student --minutes 120 --unlabelled more --about=cars --small=true\n",
		0.89: "",
	} {
		s := &evaluate.Summary{Student: "cars/student", Classifier: &wire.Classifier{Teacher: new(0.91), Accuracy: &student}}
		if _, got, _ := strings.Cut(goingFurther(s, c, []string{"--about=cars", "--matters=size", "--minutes=30", "--small=true", "--start-from=old"}), "\n"); got != want {
			t.Errorf("for a student at %g: %q, want %q", student, got, want)
		}
	}
}

func TestACutRunSaysHowToFinishIt(t *testing.T) {
	got := goingFurther(&evaluate.Summary{Folder: "tiles", Student: "tiles/student", CutFrom: 343, TotalSteps: 51}, plan.Config{Minutes: 5}, nil)
	if !strings.Contains(got, "from 343 steps to 51") || !strings.HasSuffix(got, "  coordinator update tiles tiles/job/train --minutes 5\n") {
		t.Error(got)
	}
}
