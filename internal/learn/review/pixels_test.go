package review_test

import (
	"fmt"
	"image"
	"testing"
	"time"

	"pupil/internal/learn/review"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
)

func pixels(t *testing.T, data []byte) *review.Pixels {
	t.Helper()
	p, err := review.Measure(data)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestCopies: of images with similar features, pixels tell which are copies.
func TestCopies(t *testing.T) {
	for what, c := range map[string]struct {
		view testscene.View
		kind review.Kind
	}{
		"larger":            {testscene.View{Side: 150}, review.Duplicate},
		"mirrored":          {testscene.View{Mirrored: true}, review.Duplicate},
		"cropped":           {testscene.View{X: 0.05, Y: 0.17, Zoom: 1.3}, review.Duplicate},
		"cropped, mirrored": {testscene.View{X: 0.1, Zoom: 1.15, Mirrored: true}, review.Duplicate},
		"another view":      {testscene.View{X: 0.6}, review.Series},
	} {
		s := clouds(1, 10)
		add(&s, review.Picture{Pixels: pixels(t, testscene.View{}.PNG(t))}, point(2, 2))
		add(&s, review.Picture{Pixels: pixels(t, c.view.PNG(t))}, point(2, 2), point(0.2, 3))
		if r := run(t, s, review.Options{}); len(r.Findings) != 1 || found(r, c.kind) != "[[10 11]]" {
			t.Errorf("%s: %+v", what, r.Findings)
		}
	}
}

// TestSequences: pixels alone find clips by their names, folders or times, but not where these mean nothing.
func TestSequences(t *testing.T) {
	for what, c := range map[string]struct {
		image  func(clip, frame int) review.Picture
		moving bool
		series int
	}{
		"names":   {func(c, f int) review.Picture { return review.Picture{Name: fmt.Sprintf("clip%d_%d.png", c, 5*f)} }, true, 4},
		"folders": {func(c, f int) review.Picture { return review.Picture{Name: fmt.Sprintf("%d/%c.png", c, 'a'+f)} }, true, 4},
		"numbers": {func(c, f int) review.Picture { return review.Picture{Name: fmt.Sprintf("IMG_%d.png", 6*c+f)} }, true, 4},
		"times":   {func(c, f int) review.Picture { return review.Picture{Taken: time.Unix(int64(1000*c+f), 0)} }, true, 4},
		"no clips": {func(c, f int) review.Picture {
			return review.Picture{Name: fmt.Sprintf("day%d_%d.png", c, f), Taken: time.Unix(int64(30*(6*c+f)), 0)}
		}, false, 0},
	} {
		s := review.Set{Classes: 1}
		for i := range 24 {
			p, view := c.image(i/6, i%6), testscene.View{Scene: i / 6, X: 0.05 * float64(i%6), Side: 32}
			if !c.moving {
				view.Scene = i
			}
			p.Pixels = pixels(t, view.PNG(t))
			s.Images = append(s.Images, p)
		}
		r := run(t, s, review.Options{})
		if len(r.Findings) != c.series || len(r.Of(review.Series)) != c.series || c.moving && len(r.Findings[0].Images) != 6 || r.InSeries != c.moving {
			t.Errorf("%s: %+v", what, r.Findings)
		}
	}
}

func TestQuality(t *testing.T) {
	flat := func(level, contrast, side int) []byte {
		m := image.NewGray(image.Rect(0, 0, side, side))
		for i := range m.Pix {
			m.Pix[i] = uint8(level + i%7/4*contrast)
		}
		return testfile.PNG(t, m)
	}
	want := map[string][]byte{
		"black": flat(0, 2, 64), "blank": flat(255, 0, 64), "very dark": flat(0, 20, 64), "hardly any contrast": flat(100, 12, 64),
		"only 12 pixels a side": flat(50, 150, 12), "blurred": testscene.View{Blurred: true}.PNG(t),
	}
	s := review.Set{Classes: 1}
	for scene := range 10 {
		s.Images = append(s.Images, review.Picture{Pixels: pixels(t, testscene.View{Scene: 1 + scene}.PNG(t))})
	}
	for reason, data := range want {
		s.Images = append(s.Images, review.Picture{Name: reason, Pixels: pixels(t, data)})
	}
	poor := run(t, s, review.Options{}).Of(review.Quality)
	for _, f := range poor {
		if name := s.Images[f.Images[0]].Name; f.Reason != name {
			t.Errorf("%q is taken for %q", name, f.Reason)
		}
	}
	if len(poor) != len(want) {
		t.Errorf("%+v", poor)
	}
	s.Images = []review.Picture{{Pixels: pixels(t, want["very dark"])}, {Pixels: pixels(t, flat(5, 20, 64))}, {Pixels: pixels(t, flat(9, 20, 100))}}
	if poor := run(t, s, review.Options{}).Of(review.Quality); len(poor) > 0 {
		t.Errorf("where all are dark: %+v", poor)
	}
}

// TestFaultThatDefinesAClass: a black image is a fault among photographs, but not in a class of black images.
func TestFaultThatDefinesAClass(t *testing.T) {
	s := review.Set{Classes: 2}
	black := pixels(t, testfile.PNG(t, image.NewGray(image.Rect(0, 0, 64, 64))))
	for i := range 16 {
		p := review.Picture{Label: i / 12, Pixels: black}
		if i < 11 {
			p.Pixels = pixels(t, testscene.View{Scene: i, Side: 32}.PNG(t))
		}
		s.Images = append(s.Images, p)
	}
	if r := run(t, s, review.Options{}); found(r, review.Quality) != "[[11]]" || fmt.Sprint(r.Traits) != "[{1 black}]" {
		t.Errorf("%+v, %v", r.Findings, r.Traits)
	}
}

// TestRareClasses: a small class far from the others is not a set of outliers, and the accuracy names a class that it cannot measure.
func TestRareClasses(t *testing.T) {
	s := clouds(2, 50)
	s.Classes = 4
	for i := range uint64(4) {
		add(&s, review.Picture{Label: 2}, point(5, 77), point(2, 78, i))
	}
	add(&s, review.Picture{Label: 3}, point(5, 79))
	if r := run(t, s, review.Options{}); found(r, review.Outlier) != "[[104]]" || len(r.Traits) != 1 || fmt.Sprint(r.Accuracy.Skipped) != "[3]" {
		t.Errorf("%+v, %v, %+v", r.Findings, r.Traits, r.Accuracy)
	}
}
