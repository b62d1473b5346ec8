package boxes

import (
	"slices"
	"testing"

	"pupil/internal/data/target"
)

func TestSuppression(t *testing.T) {
	here, nearby := target.Rect{0.1, 0.1, 0.5, 0.5}, target.Rect{0.12, 0.1, 0.52, 0.5}
	best, repeat, otherClass, beside := Found{0, 0.9, here}, Found{0, 0.8, nearby}, Found{1, 0.7, nearby}, Found{0, 0.6, target.Rect{0.25, 0.1, 0.65, 0.5}}
	for acrossClasses, want := range map[bool][]Found{false: {best, otherClass, beside}, true: {best, beside}} {
		if got := suppress([]Found{best, repeat, otherClass, beside}, acrossClasses); !slices.Equal(got, want) {
			t.Errorf("across classes: %t; kept %v, want %v", acrossClasses, got, want)
		}
	}
}
