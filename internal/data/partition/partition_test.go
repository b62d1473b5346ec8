package partition_test

import (
	"fmt"
	"slices"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/partition"
)

func TestByName(t *testing.T) {
	for n := 1; n <= 120; n++ {
		for _, share := range []float64{0.01, 0.1, 0.2, 0.9} {
			s := &dataset.Source{Classes: []string{"a"}}
			for i := range n {
				s.Images = append(s.Images, dataset.Image{Name: fmt.Sprint(i), Stamp: fmt.Sprint(i - 1)})
			}
			train, held := partition.ByName(s, share)
			runs := 0
			for i, image := range held {
				if i == 0 || image.Stamp != held[i-1].Name {
					runs++
				}
			}
			if off := float64(len(held)) - share*float64(n); len(train)+len(held) != n || len(train) == 0 || n > 1 && len(held) == 0 || runs > 4 || off > 1 || off < -2 {
				t.Errorf("%g of %d images: %d held out in %d runs, %d stay", share, n, len(held), runs, len(train))
			}
		}
	}
}

func TestUsualShare(t *testing.T) {
	for images, want := range map[int]int{10: 2, 150: 30, 1000: 200, 1500: 200, 5000: 500, 50000: 2000} {
		if got := int(partition.UsualShare(images)*float64(images) + 0.5); got != want {
			t.Errorf("of %d images %d are held out, want %d", images, got, want)
		}
	}
}

func TestThin(t *testing.T) {
	var images []dataset.Image
	for i := range 100 {
		images = append(images, dataset.Image{Name: fmt.Sprint(i), Label: -1})
	}
	images[7].Label, images[8].Target = 0, "1"
	var kept []string
	for _, image := range partition.Thin(images, 5, func(image dataset.Image) bool { return image.Name == "1" }) {
		kept = append(kept, image.Name)
	}
	if len(kept) != 7 || !slices.Contains(kept, "1") || !slices.Contains(kept, "7") || !slices.Contains(kept, "8") || kept[6] < "70" {
		t.Errorf("kept %q", kept)
	}
	if all := partition.Thin(images, 1000, nil); len(all) != len(images) {
		t.Errorf("kept %d below the limit", len(all))
	}
}

func TestManyLabelsAreMeasuredThoughEachClassHasFew(t *testing.T) {
	s := &dataset.Source{Classes: make([]string, 49), Images: make([]dataset.Image, 980)}
	if partition.FewLabels(s) || partition.Share(s) != 0.1 {
		t.Errorf("few: %t, and a share of %g", partition.FewLabels(s), partition.Share(s))
	}
}
