package plan

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/recipe"
	"pupil/internal/base/random"
	"pupil/internal/data/matters"
	"pupil/internal/tools/testfile"
)

// parts writes images of 96 x 64 pixels, whose classes are discs whose radii differ by some pixels.
func parts(t *testing.T, gap int) string {
	root, r := t.TempDir(), random.New(random.PurposeTest)
	for i := range 40 {
		file, x, y, radius := []byte("P5 96 64 255\n"), 40+r.IntN(16), 28+r.IntN(8), 13+gap*(i%2)
		for k := range 96 * 64 {
			value := 40 + r.IntN(20)
			if dx, dy := k%96-x, k/96-y; dx*dx+dy*dy < radius*radius {
				value = 220
			}
			file = append(file, byte(value))
		}
		testfile.Write(t, filepath.Join(root, []string{"small", "large"}[i%2], fmt.Sprint(i, ".pgm")), file)
	}
	return root
}

func TestCropsThatConfuseAreNoticed(t *testing.T) {
	m := packed(t, Config{Pictures: parts(t, 3), Minutes: 1, Matters: matters.Colour})
	v := must(m.chooseViews(t.Context(), m.d))
	if !v.Whole || v.Matters != matters.Size|matters.Colour || !strings.Contains(m.said(), "crops would confuse large with small") {
		t.Errorf("%+v\n%s", v, m.said())
	}
}

// A chip at the rim leaves a crop, but no warp.
func TestAWarpTakesThePlaceOfCrops(t *testing.T) {
	root, r := t.TempDir(), random.New(random.PurposeTest)
	for i := range 80 {
		file, left, top := []byte("P5 96 96 255\n"), 88*r.IntN(2), 88*r.IntN(2)
		for k := range 96 * 96 {
			value := 40 + r.IntN(20)
			if x, y := k%96-left, k/96-top; i%2 == 1 && 0 <= min(x, y) && max(x, y) < 8 {
				value = 220
			}
			file = append(file, byte(value))
		}
		testfile.Write(t, filepath.Join(root, []string{"whole", "chipped"}[i%2], fmt.Sprint(i, ".pgm")), file)
	}
	m := packed(t, Config{Pictures: root, Minutes: 1})
	m.d.views = must(m.chooseViews(t.Context(), m.d))
	if view := must(m.plannedView(m.d)); m.d.views.Matters != matters.Edges || view.Warp == 0 || view.Crop.Scale[0] < 1 || view.Shift > 0 {
		t.Errorf("%v matter, and the view is %+v\n%s", m.d.views.Matters, view, m.said())
	}
}

func TestAWarpThatConfusesIsNoticed(t *testing.T) {
	m := packed(t, Config{Pictures: parts(t, 1), Minutes: 1, Matters: matters.Colour | matters.Edges})
	if v := must(m.chooseViews(t.Context(), m.d)); !v.Matters.Any(matters.Size) || !strings.Contains(m.said(), "warps would confuse large with small") {
		t.Errorf("%+v\n%s", v, m.said())
	}
}

func TestWhoSeesWholeImages(t *testing.T) {
	images := album(t, map[string][2]int{"p": {0, 3}, "pq": {3, 6}})
	for name, c := range map[string]struct {
		start          recipe.Model
		matters        matters.Set
		set            []string
		whole, noticed bool
	}{
		"a new student":               {whole: true},
		"one that was told to crop":   {set: []string{"views.whole=false"}},
		"an old one that crops":       {start: recipe.Model{Student: true}, noticed: true},
		"an old one that does not":    {start: recipe.Model{Student: true, Whole: true}, whole: true},
		"an old one, if edges matter": {start: recipe.Model{Student: true}, matters: matters.Edges, whole: true},
	} {
		m := packed(t, Config{Pictures: images, Minutes: 1, Matters: c.matters})
		m.d.student.start, m.d.asked.Overrides = &c.start, must(intent.Read(c.set))
		if v := must(m.chooseViews(t.Context(), m.d)); v.Whole != c.whole || strings.Contains(m.said(), "central square") != c.noticed {
			t.Errorf("%s: %+v\n%s", name, v, m.said())
		}
	}
}
