package target_test

import (
	"slices"
	"testing"

	"pupil/internal/data/target"
)

func TestStrata(t *testing.T) {
	type run struct {
		target         string
		images, wanted int
	}
	for task, runs := range map[string][]run{
		target.Tags:   {{`{"yes":["sea"]}`, 20, 0}, {`{"yes":["sea","sunset"]}`, 10, 1}, {`{"yes":["boat","sea"]}`, 2, 0}, {`{"yes":[]}`, 3, 2}, {"", 5, -1}},
		target.Number: {{"1e9", 10, 3}, {"0", 20, 0}, {"2.5", 10, 2}, {"", 5, -1}},
	} {
		var targets []string
		var want []int
		for _, r := range runs {
			targets, want = append(targets, slices.Repeat([]string{r.target}, r.images)...), append(want, slices.Repeat([]int{r.wanted}, r.images)...)
		}
		if got := target.Strata(targets); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", task, got, want)
		}
	}
}
