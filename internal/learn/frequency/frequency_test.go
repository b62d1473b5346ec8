package frequency_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/frequency"
)

func near(got, want []float64, tolerance float64) bool {
	return slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) <= tolerance })
}

func TestShares(t *testing.T) {
	labels := []int{0, 0, 0, 0, 1, -1}
	for name, c := range map[string][2][]float64{
		"a class without labels": {frequency.OfLabels(labels, 3), {4. / 7, 1. / 7, 2. / 7}},
		"no labels":              {frequency.OfLabels(nil, 2), {0.5, 0.5}},
		"at a site":              {frequency.AtSite(labels, 3), {5. / 8, 2. / 8, 1. / 8}},
		"half flattened":         {frequency.Flattened([]float64{0.8, 0.2}, 0.5), {2. / 3, 1. / 3}},
		"offsets":                {frequency.Offsets([]float64{0.5, 0.5}, []float64{0.8, 0.2}), {math.Ln2, -math.Ln2}},
		"no offsets":             {frequency.Offsets([]float64{8, 2}, []float64{0.8, 0.2}), nil},
	} {
		if !near(c[0], c[1], 1e-3) {
			t.Errorf("%s: %v, want %v", name, c[0], c[1])
		}
	}
}

func TestMeanRecall(t *testing.T) {
	right, labels := []float64{1, 1, 1, 0}, []int{0, 0, 0, 1}
	if plain, mean := frequency.Mean(right, labels, false), frequency.Mean(right, labels, true); plain != 0.75 || math.Abs(mean-0.5) > 1e-12 {
		t.Errorf("accuracy %v and mean recall %v", plain, mean)
	}
	if skewed, even := frequency.Worth(labels), frequency.Worth([]int{0, 1, 0, 1}); skewed != 3 || even != 4 {
		t.Errorf("four images are worth %d if skewed, and %d if even", skewed, even)
	}
}

// simulate draws images of some counts of each class. Their logits are the exact evidence, plus a share of the log prior, times a temperature.
func simulate(counts []int, prior []float64, kept, temperature float64) (s frequency.Sample) {
	const apart = 2.0 // deviations between a class and the others
	r := random.New(random.PurposeTest, 1)
	for class, n := range counts {
		for range n {
			z := frequency.Logs(prior)
			for k := range z {
				x := r.Normal()
				if k == class {
					x += apart
				}
				z[k] = temperature * (apart*x + kept*z[k])
			}
			s.Logits, s.Labels = append(s.Logits, z), append(s.Labels, class)
		}
	}
	return s
}

// TestBias: the fit finds the prior that a classifier has kept, however skewed the held-out images are.
func TestBias(t *testing.T) {
	prior := []float64{0.7, 0.2, 0.08, 0.02}
	span := func(bias []float64) float64 { return (bias[3] - bias[0]) / math.Log(prior[0]/prior[3]) }
	for _, counts := range [][]int{{1400, 400, 160, 40}, {500, 500, 500, 500}, {1400, 400, 160, 0}} {
		for _, kept := range []float64{0, 0.8, 1.3} {
			if got := span(simulate(counts, prior, kept, 1).Bias(prior)); math.Abs(got-kept) > 0.1 {
				t.Errorf("%v images: %.2f of the prior is taken off, and %v was kept", counts, got, kept)
			}
		}
		if got := simulate(counts, prior, 0, 2).Temperature(); math.Abs(got-2) > 0.2 {
			t.Errorf("%v images: the temperature is %.2f, want 2", counts, got)
		}
	}
	for _, counts := range [][]int{nil, {30}} { // which say nothing
		if got := span(simulate(counts, prior, 0, 1).Bias(prior)); math.Abs(got-0.4) > 0.01 {
			t.Errorf("%v images: %.2f of the prior is taken off", counts, got)
		}
	}
}
