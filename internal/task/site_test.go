package task_test

import (
	"testing"

	"pupil/internal/task"
)

func TestASitesLineSaysWhatItsFigureIs(t *testing.T) {
	sites := task.Sites{
		{Name: "a", Score: &task.Score{Value: 0.9, Margin: 0.081, Images: 50}, Teacher: new(0.96), Compared: 9, Agreement: 1},
		{Name: "b", Score: &task.Score{Figure: "mean error 0.42", Margin: 0.051, Images: 1}},
		{Name: "c", Trained: 600, Compared: 80, Agreement: 0.95},
		{Name: "d", Trained: 30},
		{Name: "e"},
	}
	const want = `at a: 90.0% right on 50 held-out images from there; ± 9 points; the teacher has 96.0%
at b: mean error 0.42 on 1 held-out image from there; ± 0.051
at c: agrees with the teacher on 95% of 80 held-out images from there, which is not accuracy; to measure it, label 50 images from there
at d: learned from 30 images, but not measured, and the figure from home does not apply; to measure it, label 50 images from there
at e: nothing was learned or measured there, and the figure from home does not apply; to measure it, label 50 images from there
`
	if got := sites.Text(); got != want {
		t.Error(got)
	}
}
