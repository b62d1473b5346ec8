package verdict_test

import (
	"strings"
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
)

func TestRareClasses(t *testing.T) {
	for _, c := range []struct {
		good, defective [2]int // right, of
		state, says     string
	}{
		{[2]int{20, 20}, [2]int{1, 1}, wire.StateUnknown, "Too rare to measure: defective (1 of 1 right)"},
		{[2]int{20, 20}, [2]int{0, 0}, wire.StateUnknown, "defective (none held out)"},
		{[2]int{372, 400}, [2]int{19, 20}, wire.StateSettled, "mean over classes: 94%"}, // a plain accuracy below that of guessing
		{[2]int{400, 400}, [2]int{0, 20}, wire.StateFailed, "Rare: defective (0 of 20 right)"},
	} {
		n := c.good[1] + c.defective[1]
		recalls := []wire.Recall{{Class: "good", Right: c.good[0], Of: c.good[1]}, {Class: "defective", Right: c.defective[0], Of: c.defective[1]}}
		v := verdict.Of(verdict.Figures{Spec: spec(t), Classifier: wire.Classifier{
			Images: n, Accuracy: new(float64(c.good[0]+c.defective[0]) / float64(n)), Guessing: new(float64(c.good[1]) / float64(n)),
			ByClass: verdict.ByClass(recalls, []int{100, 5}, 1),
		}})
		if v.State != c.state || !strings.Contains(v.Text(), c.says) || strings.Contains(v.Text(), "16-bit") != (c.state == wire.StateFailed) {
			t.Errorf("%+v: %s\n%s", c, v.State, v.Text())
		}
	}
	if b := verdict.ByClass([]wire.Recall{{Right: 9, Of: 10}, {Right: 5, Of: 20}}, []int{50, 100}, 1); b != nil {
		t.Errorf("even classes have %+v", b)
	}
}

// TestRangeOfMeanRecall: where the mean recall leads, the range is about it, and allows for any recall of a class that was not measured.
func TestRangeOfMeanRecall(t *testing.T) {
	rangeOf := func(rare wire.Recall) *wire.Range {
		b := verdict.ByClass([]wire.Recall{{Right: 190, Of: 200}, {Right: 180, Of: 200}, rare}, []int{1000, 1000, 100}, 1)
		b.Leads = true
		n := 400 + rare.Of
		return verdict.Range(verdict.Figures{Spec: spec(t), Classifier: wire.Classifier{Images: n, Accuracy: new(float64(370+rare.Right) / float64(n)), ByClass: b}})
	}
	measured, unmeasured := rangeOf(wire.Recall{Right: 8, Of: 20}), rangeOf(wire.Recall{})
	if mean := (0.95 + 0.9 + 0.4) / 3; measured.Low > mean-0.05 || measured.High < mean+0.05 || measured.High > 0.87 || !strings.Contains(measured.Text(), "mean recall") {
		t.Errorf("around %.2f, with an accuracy of 0.90: %s", mean, measured.Text())
	}
	if never, always := (0.95+0.9)/3, (0.95+0.9+1)/3; unmeasured.Low > never || unmeasured.High < always {
		t.Errorf("from %.2f to %.2f: %s", never, always, unmeasured.Text())
	}
}
