package assist

import (
	"image"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

// The namer's logits decide the classes of ambiguous boxes. If the namer fails, the guesses go on without it, and say so. Both networks have random weights.
func TestNamer(t *testing.T) {
	t.Setenv("PUPIL_FEATURE_CACHE_DIR", t.TempDir())
	const tokenizer = "../../../internal/zoo/tokenizer/testdata/clip"
	photo := image.NewGray(image.Rect(0, 0, 64, 64))
	for i := range photo.Pix {
		photo.Pix[i] = uint8(i * i)
	}
	folder := Folder{Classes: []string{"cat", "dog"}, Words: true, Images: []Image{{Sum: 1, Read: func() ([]byte, error) { return testfile.PNG(t, photo), nil }}}}
	best := func(a *Assistant) string {
		a.Set(folder)
		for a.Retry(); a.step(t.Context()); {
		}
		guesses, _ := a.Guesses()
		if len(guesses[1].Boxes) == 0 {
			t.Fatalf("there is no guess: %+v", a.Status())
		}
		return guesses[1].Boxes[0].Class
	}
	c := Config{Cache: t.TempDir(), Detector: testmodel.Reader(t, "owlv2", tokenizer), Teacher: album.None, Namer: testmodel.Reader(t, "clip", tokenizer)}
	a := New(c)
	if best(a); len(a.namer.logits[1]) == 0 {
		t.Fatalf("no crop was named: %+v", a.Status())
	}
	for class, logits := range map[string][]float32{"cat": {0, -50}, "dog": {-50, 0}} {
		a.namer.logits[1] = slices.Repeat(logits, len(a.namer.logits[1])/2)
		if got := best(a); got != class {
			t.Errorf("the namer says %s, and the guess %s", class, got)
		}
	}
	c.Namer = t.TempDir()
	if a = New(c); best(a) == "" || !strings.Contains(a.Status().Warning, "similar classes") {
		t.Errorf("without a namer: %+v", a.Status())
	}
}
