package tags_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
	"pupil/internal/task/tags"
	"pupil/internal/tools/testfile"
)

var tagging tags.Task

func yes(names ...string) string { return target.Tagging{Yes: names}.Encode() }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func TestPredictionJSON(t *testing.T) {
	out := task.Outputs{Names: []string{"sea", "sunset"}, Logits: []float64{0, 50}}
	for _, c := range []struct {
		thresholds task.Calibration
		chosen     float64
		want       string
	}{{nil, 0, `["sunset","sea"]`}, {task.Calibration{0.6, 0.8}, 0, `["sunset"]`}, {task.Calibration{0.4, 0.8}, 0.6, `["sunset"]`}} {
		out.Calibration = c.thresholds
		got := testfile.Marshal(t, task.Record{Name: "a.jpg", Prediction: tagging.Predict(out, task.Options{Threshold: c.chosen})})
		if want := `{"name":"a.jpg","tags":` + c.want + `,"scores":{"sea":0.5,"sunset":1}}`; string(got) != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	none := tagging.Predict(task.Outputs{Names: []string{"sea"}, Logits: []float64{0}}, task.Options{Threshold: 0.9})
	if got := testfile.Marshal(t, none); string(got) != `{"tags":[],"scores":{"sea":0.5}}` {
		t.Errorf("without tags: %s", got)
	}
}

func TestAveragePrecision(t *testing.T) {
	for _, c := range []struct {
		logits []float64
		truth  string
		want   float64
	}{
		{[]float64{0.1, 0.4, 0.35, 0.8}, "0011", 5. / 6}, // the example of scikit-learn's average_precision_score
		{[]float64{3, 2, 2, 1}, "1100", (1 + 2./3) / 2},  // ties, in either order
		{[]float64{3, 2, 2, 1}, "1010", (1 + 2./3) / 2},
		{[]float64{1, 1, 1, 1}, "0100", 0.25},
		{[]float64{9, 8, 2, 1}, "?-10", 1},   // unknown and unlabelled
		{[]float64{19, 18, 2, 1}, "1000", 1}, // probabilities that differ only in float64
	} {
		s := tagging.NewScorer()
		for i, z := range c.logits {
			label := map[byte]string{'1': yes("sea"), '0': yes(), '?': target.Tagging{Unknown: []string{"sea"}}.Encode()}[c.truth[i]]
			p := tagging.Predict(task.Outputs{Names: []string{"sea", "never"}, Logits: []float64{z, 0}}, task.Options{})
			if err := s.Add(p, task.Truth{Target: label}); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.Score(); math.Abs(got.Value-c.want) > 1e-12 || !(got.Margin > 0) || len(got.Details.([]tags.TagScore)) != 1 {
			t.Errorf("%v for %s: %+v, want %g", c.logits, c.truth, got, c.want)
		}
	}
}

func TestThresholds(t *testing.T) {
	r, names := random.New(random.PurposeTest), []string{"fair", "timid", "eager", "rare"}
	var examples []task.Example
	for i := range 300 {
		z, label := -1.5, yes()
		if i < 2 {
			z, label = 1.5, yes(names...)
		} else if i%2 == 0 {
			z, label = 1.5, yes(names[:3]...)
		}
		z += 0.7 * r.Normal()
		examples = append(examples, task.Example{Logits: []float64{z, z - 2, z + 2, z - 2}, Target: label})
	}
	c := must(tagging.Calibrate(names, examples))
	if math.Abs(c[0]-0.5) > 0.11 || c[1] > 0.2 || c[2] < 0.8 || c[3] != 0.5 || tagging.Check(names, c) != nil {
		t.Errorf("thresholds %v", c)
	}
	if none := must(tagging.Calibrate(names, nil)); fmt.Sprint(none) != "[0.5 0.5 0.5 0.5]" {
		t.Errorf("without examples: %v", none)
	}
	for _, bad := range []task.Calibration{{0.5}, {0.5, 0.5, 0.5, 1}, {0.5, 0.5, 0.5, math.NaN()}} {
		if tagging.Check(names, bad) == nil {
			t.Errorf("%v is accepted", bad)
		}
	}
}

var sceneTags = []string{"sea", "trees", "rare", "all", "none"}

// scenes has a feature for each tag. Image i has sea if i is even, trees if it is a multiple of 3, and rare if it is one of 40.
func scenes(n int) (p fewshot.Problem, targets []string) {
	r := random.New(random.PurposeTest, 1)
	p.Width = 16
	for i := range n {
		row, has := make([]float32, p.Width), []string{"all"}
		for j := range row {
			row[j] = float32(5 + r.Normal())
		}
		for k, every := range []int{2, 3, 40} {
			if i%every == 0 {
				row[k], has = row[k]+8, append(has, sceneTags[k])
			}
		}
		p.Features, targets = append(p.Features, row...), append(targets, yes(has...))
	}
	return p, targets
}

func TestFit(t *testing.T) {
	for _, labelled := range []int{1, 2, 200} {
		p, truth := scenes(400)
		h := must(tagging.Fit(t.Context(), sceneTags, append(slices.Clone(truth[:labelled]), make([]string, 400-labelled)...), p))
		if len(h.Validated) != labelled || slices.ContainsFunc(h.Answers, func(p float32) bool { return !(p >= 0 && p <= 1) }) {
			t.Fatalf("%d labels: %d are validated, answers %v", labelled, len(h.Validated), h.Answers)
		}
		wanted, wrong := make([]float64, 5), make([]int, 5)
		for i, label := range truth {
			_ = tagging.Encoder(sceneTags)(label, wanted)
			for k, y := range wanted {
				if math.Abs(y-float64(h.Answers[5*i+k])) >= 0.5 {
					wrong[k]++
				}
			}
		}
		score := must(task.Validate(tagging, sceneTags, h.Validated)).Score()
		testfile.Marshal(t, score) // fails on NaN
		if wrong[3]+wrong[4] > 0 || labelled == 200 && (slices.Max(wrong) > 3 || score.Value < 0.97 || len(h.Assigned[0]) != 100) {
			t.Errorf("%d labels: mistakes by tag %v, %s", labelled, wrong, score.Text)
		}
	}
	p, _ := scenes(4)
	if _, err := tagging.Fit(t.Context(), sceneTags, make([]string, 4), p); err == nil {
		t.Error("a head is fitted without labels")
	}
}

func TestDoubts(t *testing.T) {
	p, targets := scenes(300)
	targets[6], targets[7] = yes("all", "sea"), yes("all", "sea")
	targets[9], targets[11] = target.Tagging{Yes: []string{"all"}, Unknown: []string{"trees"}}.Encode(), yes("all", "none") // too rare to judge
	var got []string
	for _, d := range must(tagging.Doubts(sceneTags, must(tagging.Fit(t.Context(), sceneTags, targets, p)).Validated)) {
		got = append(got, fmt.Sprintf("%d: %s > %s (%s)", d.Image, d.Label, d.Suggested, d.Reason))
	}
	if want := []string{"6: all; sea > all; sea; trees (trees is missing)", "7: all; sea > all (sea does not apply)"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	label, sure := tagging.Guess(sceneTags[:2], []float64{5, -5})
	if _, unsure := tagging.Guess(sceneTags[:2], []float64{5, 0}); label != "sea" || sure > 0.01 || unsure < 0.5 {
		t.Errorf("%q, uncertainties %g and %g", label, sure, unsure)
	}
}

func TestTemperatureKeepsTheTags(t *testing.T) {
	names, thresholds := []string{"a", "b"}, task.Calibration{0.05, 0.8}
	applied := func(z float64, c task.Calibration) []string {
		return tags.Task{}.Predict(task.Outputs{Names: names, Logits: []float64{z, z}, Calibration: c}, task.Options{}).(tags.Prediction).Tags
	}
	for z := -4.0; z < 4; z += 0.1 {
		for _, temperature := range []float64{0.2, 3} {
			if got, want := applied(z/temperature, (tags.Task{}).Temper(thresholds, temperature)), applied(z, thresholds); !slices.Equal(got, want) {
				t.Errorf("logit %v at %v: %q, want %q", z, temperature, got, want)
			}
		}
	}
}
