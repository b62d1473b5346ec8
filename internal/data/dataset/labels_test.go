package dataset_test

import (
	"slices"
	"testing"

	"pupil/internal/data/dataset"
)

func TestSpreadLabels(t *testing.T) {
	sorted, interleaved, rare := make([]int, 1000), make([]int, 1000), make([]int, 1000)
	for i := range sorted {
		sorted[i], interleaved[i] = i/100, i%10
	}
	rare[500], rare[501] = 1, 2
	count := func(labels, chosen []int) map[int]int {
		n := map[int]int{}
		for _, i := range chosen {
			n[labels[i]]++
		}
		return n
	}
	for name, c := range map[string]struct {
		labels []int
		n      int
		want   map[int]int
	}{
		"sorted":                   {sorted, 20, map[int]int{0: 2, 1: 2, 2: 2, 3: 2, 4: 2, 5: 2, 6: 2, 7: 2, 8: 2, 9: 2}},
		"interleaved":              {interleaved, 20, map[int]int{0: 2, 1: 2, 2: 2, 3: 2, 4: 2, 5: 2, 6: 2, 7: 2, 8: 2, 9: 2}},
		"rare classes":             {rare, 10, map[int]int{0: 8, 1: 1, 2: 1}},
		"fewer images than labels": {interleaved, 5, map[int]int{0: 1, 2: 1, 4: 1, 6: 1, 8: 1}},
		"more than there are":      {[]int{-1, 3, 3}, 9, map[int]int{-1: 1, 3: 2}},
		"none":                     {sorted, 0, map[int]int{}},
	} {
		chosen := dataset.SpreadLabels(c.labels, c.n)
		got := count(c.labels, chosen)
		if len(got) != len(c.want) || !slices.IsSorted(chosen) || len(slices.Compact(slices.Clone(chosen))) != len(chosen) {
			t.Errorf("%s: images %v", name, chosen)
		}
		for label, want := range c.want {
			if got[label] != want {
				t.Errorf("%s: %d images of label %d, want %d", name, got[label], label, want)
			}
		}
	}
	// Of a set that is sorted by equal classes these are the images at a fixed distance.
	for i, image := range dataset.SpreadLabels(sorted, 200) {
		if image != 5*i {
			t.Fatalf("image %d is %d, want %d", i, image, 5*i)
		}
	}
	for n := range 1001 {
		if got := len(dataset.SpreadLabels(rare, n)); got != n {
			t.Fatalf("%d of %d images", got, n)
		}
	}
}
