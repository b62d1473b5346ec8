package plan

import (
	"strings"
	"testing"

	"pupil/internal/learn/confidence"
)

func TestRecallHoldsOutMore(t *testing.T) {
	photos := album(t, map[string][2]int{"good": {0, 150}, "bad": {150, 240}})
	usual, wanted := packed(t, Config{Pictures: photos}), packed(t, Config{Pictures: photos, MinRecall: confidence.Recalls{"bad": 0.9}})
	if a, b := usual.d.split.test.images, wanted.d.split.test.images; a != 48 || b < 76 || b > 80 {
		t.Errorf("%d images are held out, and %d for the recall; want 48, and 77 for 29 bad ones", a, b)
	}
	if err := checkRecalls(t.Context(), wanted.d); err != nil || wanted.d.requirements().MinRecall != "bad=0.9" {
		t.Errorf("the job has the recalls %q, %v", wanted.d.requirements().MinRecall, err)
	}

	for want, c := range map[string]Config{
		`there is no class "Bad"`:                  {MinRecall: confidence.Recalls{"Bad": 0.9}},
		"at least 59 held-out examples of \"bad\"": {MinRecall: confidence.Recalls{"bad": 0.995}},
		"the job has 0 among 0":                    {MinRecall: confidence.Recalls{"bad": 0.9}, HoldOut: -1},
	} {
		c.Pictures = photos
		if err := checkRecalls(t.Context(), packed(t, c).d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v; want %q", err, want)
		}
	}
}
