package recipe_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/plan/recipe"
)

func TestOnlySmallClassesLearnTheirHeldOutImages(t *testing.T) {
	for _, c := range []struct {
		classes, each, held int
		drawn               string
		want                bool
	}{{20, 16, 80, "sum", true}, {20, 16, 80, "", false}, {12, 32, 96, "sum", false}, {6, 8, 12, "sum", false}} {
		r, err := recipe.Choose(recipe.Requirements{
			Name: "job", Train: "train", Test: "test", Drawn: c.drawn, Minutes: 5, Workers: 1, Threads: 2,
			Pictures: recipe.Pictures{Train: c.classes * c.each, Held: c.held, Classes: slices.Repeat([]int{c.each}, c.classes), Side: 64, Channels: 3},
		})
		if err != nil {
			t.Fatal(err)
		}
		r.Fit(0.2, 0)
		if file, err := r.Encode(); err != nil || strings.Contains(string(file), "refit: true") != c.want {
			t.Errorf("%+v: %v\n%s", c, err, file)
		}
	}
}
