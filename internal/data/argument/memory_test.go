package argument_test

import (
	"fmt"
	"testing"

	"pupil/internal/data/argument"
	"pupil/internal/tools/testlimit"
)

// TestMemory: a set of every image keeps little more than their paths.
func TestMemory(t *testing.T) {
	const count, most = 2000, 80 // images, and bytes for each
	for _, pattern := range []string{"class%d/IMG_%07d.jpg", "IMG_%d%07d.jpg"} {
		var names []string
		for i := range count {
			names = append(names, fmt.Sprintf(pattern, i%4, i))
		}
		root := tree(t, names...)
		for _, task := range []string{"", "boxes"} {
			o := argument.Options{All: true, Loose: true, Task: task, Say: func(string) {}}
			var kept int
			for range 2 { // the first time fills tables that stay
				before := testlimit.Heap()
				set, err := argument.OpenLabelled(t.Context(), []string{root}, nil, o)
				if err != nil {
					t.Fatal(err)
				}
				kept = testlimit.Heap() - before
				if got := len(set.Listed(t.Context())); got != count || set.Count != count {
					t.Errorf("%s: %d images, counted as %d; want %d", pattern, got, set.Count, count)
				}
			}
			if kept > most*count {
				t.Errorf("%s, task %q: %d bytes are kept for each image, want at most %d", pattern, task, kept/count, most)
			}
		}
	}
}
