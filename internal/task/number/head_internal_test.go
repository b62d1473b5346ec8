package number

import (
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
)

// fitted fits a head to features of which one shows the quantity, with some noise. Labels may be changed first.
func fitted(t *testing.T, quantity func(float64) float64, noise float64, change func(i int, value float64) float64) (names []string, h *task.Head) {
	t.Helper()
	r, p := random.New(random.PurposeTest, 3), fewshot.Problem{Width: 3}
	var values []float64
	var targets []string
	for i := range 400 {
		z := r.Normal()
		p.Features = append(p.Features, float32(z+noise*r.Normal()), float32(r.Normal()), float32(r.Normal()))
		values = append(values, change(i, quantity(z)))
		targets = append(targets, target.EncodeNumber(values[i]))
	}
	names = choose(values).names()
	return names, must(Task{}.Fit(t.Context(), names, targets, p))
}

func unchanged(_ int, value float64) float64 { return value }

// TestFit: a head learns what the features show, and is no worse than the median if they show nothing. Neither casts doubt on many right labels.
func TestFit(t *testing.T) {
	for name, quantity := range quantities {
		for noise, least := range map[float64]float64{0.2: 0.4, 100: -0.05} {
			names, h := fitted(t, quantity, noise, unchanged)
			s, scorer := must(parse(names)), Task{}.NewScorer()
			for _, e := range h.Validated {
				_ = scorer.Add(predict(s, e.Logits, nil), task.Truth{Target: e.Target})
			}
			score, doubts := scorer.Score(), must(Task{}.Doubts(names, h.Validated))
			if name != "outliers" && score.Skill() < least || len(doubts) > 6 {
				t.Errorf("%s, noise %g: %d doubts, %s", name, noise, len(doubts), score.Text)
			}
		}
	}
}

func TestDoubts(t *testing.T) {
	for _, every := range []int{20, 150} {
		names, h := fitted(t, quantities["ages"], 0.3, func(i int, age float64) float64 {
			if i%every != 0 {
				return age
			} else if i/every%2 == 0 {
				return age * 10
			}
			return age / 10
		})
		found, mended, mistaken := 0, 0, 0
		for _, d := range must(Task{}.Doubts(names, h.Validated)) {
			if d.Image%every != 0 {
				mistaken++
			} else if found++; d.Reason == "the decimal point may have slipped" && (d.Label == d.Suggested+"0" || d.Image/every%2 == 1) {
				mended++
			}
		}
		if planted := 1 + 399/every; 4*found < 3*planted || 4*mended < 3*found || mistaken > 2 {
			t.Errorf("of %d slipped points %d are found and %d mended, with %d false alarms", planted, found, mended, mistaken)
		}
	}
	names, h := fitted(t, quantities["grades"], 0.2, func(i int, grade float64) float64 {
		if i == 5 {
			return 40
		}
		return grade
	})
	if d := must(Task{}.Doubts(names, h.Validated)); len(d) == 0 || len(d) > 3 || d[0].Image != 5 || d[0].Label != "40" {
		t.Errorf("%+v", d)
	}
}
