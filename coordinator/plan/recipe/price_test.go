package recipe_test

import (
	"testing"

	"pupil/coordinator/plan/recipe"
)

// TestDeadline: the steps get most of what is left and leave room for the evaluation, but never shrink to nothing.
func TestDeadline(t *testing.T) {
	for _, c := range []struct{ left, least, most float64 }{{1.9, 1.2, 1.7}, {1.3, 0.6, 1.1}, {-1, 0.45, 0.5}} {
		w := examples["default"]
		w.Name, w.Train, w.Reserved, w.Pictures.Train, w.Minutes = "t", "train", 0, 1500, 2
		w.Inclusive, w.Left = true, c.left
		r, err := recipe.Choose(w)
		if err != nil {
			t.Fatal(err)
		}
		r.Fit(0.1, 0)
		if got := r.Summary().Minutes; got < c.least || got > c.most {
			t.Errorf("with %g minutes left the steps take %.2f, want %g to %g", c.left, got, c.least, c.most)
		}
	}
}

// Evaluating a feature extractor takes a sample of the images, so a larger heap leaves its steps as much time.
func TestDeadlineOfAnExtractor(t *testing.T) {
	minutes := func(images int) float64 {
		w := examples["extractor"]
		w.Name, w.Train, w.Pictures.Train, w.Minutes, w.Left, w.Inclusive = "t", "train", images, 3, 3, true
		return fitted(t, w, mobileNet).Summary().Minutes
	}
	if few, many := minutes(1500), minutes(9000); many < 0.98*few {
		t.Errorf("the steps get %.2f minutes with few images, and %.2f with many", few, many)
	}
}
