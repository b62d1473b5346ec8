//go:build slow

package plan

import (
	"context"
	"path/filepath"
	"slices"
	"testing"

	"pupil/coordinator/plan/recipe"
	"pupil/internal/job"
)

// TestNearRungsAreNotTimed: a slow cluster's job has fewer pixels than its first probe. They are timed too only if the run must keep its length.
func TestNearRungsAreNotTimed(t *testing.T) {
	publishStock(t)
	images := album(t, map[string][2]int{"cat": {0, 40}, "dog": {40, 80}})
	for _, set := range [][]string{nil, {"seed=2"}} {
		s := &script{t: t, cache: map[string]bool{}}
		c := Config{Pictures: images, Folder: filepath.Join(t.TempDir(), "job"), Minutes: 30, Inclusive: true, Teacher: None, Set: set}
		s.cluster(&c)
		var sides []int
		c.TimeWorkers = func(_ context.Context, spec *job.Spec, workers int, _ func(int, int)) ([]recipe.Timing, error) {
			sides = append(sides, spec.Student.TrainSize)
			return slices.Repeat([]recipe.Timing{{Threads: 2, Lanes: spec.Lanes / workers, Computing: 1e5 * stepSeconds(spec), Exchange: 0.01}}, workers), nil
		}
		made, want := must(s.plan(c)), []int{128, 96}
		if made.Deadline != nil {
			want = want[:1]
		}
		if sides = slices.Compact(sides); made.Size != 128 || !slices.Equal(sides, want) || (made.Deadline != nil) != (set == nil) {
			t.Errorf("with %q, views of %v pixels are timed for %+v, want %v", set, sides, made.Summary, want)
		}
	}
}
