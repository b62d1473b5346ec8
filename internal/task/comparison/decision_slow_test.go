//go:build slow && !race

package comparison_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/task/classes"
	"pupil/internal/task/comparison"
	"pupil/internal/task/number"
)

// shipped counts the draws in which the new model passes. The models disagree on a share of the images, and the new one's accuracy is lower by another.
func shipped(t *testing.T, draws int, truth string, disagree, lower float64) (n int) {
	known := string(slices.Compact([]byte(truth)))
	for draw := range uint64(draws) {
		luck, old, updated := random.New(random.PurposeTest, draw), []byte(truth), []byte(truth)
		for i := range truth {
			wrong := known[(strings.IndexByte(known, truth[i])+1)%len(known)]
			switch u := luck.Float64(); {
			case u < (disagree+lower)/2:
				updated[i] = wrong
			case u < disagree:
				old[i] = wrong
			case u < disagree+0.08:
				old[i], updated[i] = wrong, wrong
			}
		}
		if strings.HasPrefix(decided(letters(t, known, truth, string(old)), letters(t, known, truth, string(updated)), comparison.Bar{Cheaper: true}), "Ship") {
			n++
		}
	}
	return n
}

func TestGateOn400Images(t *testing.T) {
	t.Parallel()
	const draws = 100
	for _, truth := range []string{"200a 200b", "95a 80b 75c 65d 60e 25f"} {
		equal, worse := shipped(t, draws, runs(truth), 0.16, 0), shipped(t, draws, runs(truth), 0.16, 0.05)
		if t.Logf("%s: of %d, %d equal models pass, and %d that are 5 points worse", truth, draws, equal, worse); 2*equal <= draws || 20*worse >= draws {
			t.Fail()
		}
	}
}

// However few the images are, and whatever the task, a much worse model does not pass.
func TestGateOnFewImages(t *testing.T) {
	t.Parallel()
	if n := shipped(t, 400, runs("40a 40b"), 0.1, 0.05); n >= 20 {
		t.Errorf("on 80 images, %d of 400 models pass that are 5 points worse", n)
	}
	for _, w := range []world{
		{task: classes.Task{}, answer: classified(3), images: 50, size: 10},
		{task: number.Task{}, answer: counted, images: 40, size: 2},
	} {
		if counts := w.verdicts(t, 20, -0.5); counts[comparison.Ship] > 0 {
			t.Errorf("%s: %v", w.task.Name(), counts)
		}
	}
}
