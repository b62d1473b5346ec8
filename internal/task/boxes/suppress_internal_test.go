package boxes

import (
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
)

func TestSuppression(t *testing.T) {
	here, nearby := target.Rect{0.1, 0.1, 0.5, 0.5}, target.Rect{0.12, 0.1, 0.52, 0.5}
	best, repeat, otherClass, beside := Found{0, 0.9, here}, Found{0, 0.8, nearby}, Found{1, 0.7, nearby}, Found{0, 0.6, target.Rect{0.25, 0.1, 0.65, 0.5}}
	for acrossClasses, want := range map[bool][]Found{false: {best, otherClass, beside}, true: {best, beside}} {
		if got := (Suppression{Overlap: Overlap, AcrossClasses: acrossClasses}).Apply([]Found{best, repeat, otherClass, beside}); !slices.Equal(got, want) {
			t.Errorf("across classes: %t; kept %v, want %v", acrossClasses, got, want)
		}
	}
}

// The grid must not change the result, also with an overlap under a half and with boxes beyond the image.
func TestSuppressionComparesAllPairs(t *testing.T) {
	r := random.New(random.PurposeTest, 1)
	for _, overlap := range []float64{0.2, 0.45, 0.5, 0.7} {
		var all, want []Found
		for range 2000 {
			x, y := 1.4*r.Float64()-0.3, 1.4*r.Float64()-0.3
			f := Found{Box: target.Rect{x, y, x + r.Float64()/2, y + r.Float64()/2}}
			if all = append(all, f); !slices.ContainsFunc(want, func(g Found) bool { return g.Box.IoU(f.Box) > overlap }) {
				want = append(want, f)
			}
		}
		if got := (Suppression{Overlap: overlap}).Apply(all); !slices.Equal(got, want) {
			t.Errorf("from an IoU of %g, %d boxes stay, want %d", overlap, len(got), len(want))
		}
	}
}
