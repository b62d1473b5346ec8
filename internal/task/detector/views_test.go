package detector_test

import (
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

func TestAreLarge(t *testing.T) {
	image := func(class string, objects int, side float64) string {
		return boxes.Target(slices.Repeat([]boxes.Found{{Score: 1, Box: target.Rect{0, 0, side, side}}}, objects), []string{class})
	}
	near, herd := image("zebra", 1, 0.6), image("zebra", 20, 0.05)
	for name, c := range map[string]struct {
		targets []string
		want    bool
	}{
		"no objects":    {[]string{image("zebra", 0, 0)}, false},
		"one herd":      {[]string{near, near, near, near, herd}, true},
		"many herds":    {[]string{near, near, herd, herd}, false},
		"a small class": {[]string{near, near, near, near, image("bird", 1, 0.05)}, false},
	} {
		if got := detector.AreLarge(c.targets); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
