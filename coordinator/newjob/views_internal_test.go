package newjob

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/recipe"
	"pupil/internal/base/random"
	"pupil/internal/data/matters"
	"pupil/internal/tools/testfile"
)

// parts writes images of 96 x 64 pixels, whose classes are discs of two sizes.
func parts(t *testing.T) string {
	root, r := t.TempDir(), random.New(random.PurposeTest)
	for i := range 40 {
		file, x, y, radius := []byte("P5 96 64 255\n"), 40+r.IntN(16), 28+r.IntN(8), 13+3*(i%2)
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
	m := packed(t, Config{Pictures: parts(t), Minutes: 1, Matters: matters.Colour})
	v := must(m.chooseViews(t.Context(), m.d))
	if !v.Whole || v.Matters != matters.Size|matters.Colour || !strings.Contains(m.said(), "crops would confuse large with small") {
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
