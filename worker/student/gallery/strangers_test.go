package gallery_test

import (
	"bytes"
	"errors"
	"testing"

	"pupil/worker/student/gallery"
)

// The strangers stay in the file of a small gallery and of a large one, and measure as they would if they were given again.
func TestStrangersAreKept(t *testing.T) {
	strangers := gallery.Others{Features: others(), Names: []string{"somebody"}, Unseen: true}
	for _, people := range []int{10, 5000} {
		g := gallery.New("student", 16)
		crowd(t, g, 0, people)
		choose := func(o gallery.Others) gallery.Threshold {
			t.Helper()
			if err := g.Choose(0.02, o); err != nil {
				t.Fatal(err)
			}
			return *g.Threshold
		}
		g.Calibrate(0.02)
		plain := g.Threshold.Cosine
		if got := choose(gallery.Others{}); !got.Cautious || got.Measured != 0 || got.Cosine < (1+plain)/2 || got.Cosine > (3+plain)/4 {
			t.Errorf("%d people, no strangers: %+v; the entries ask for %v", people, got, plain)
		}
		before := *g.Threshold
		if g.Recalibrate(); *g.Threshold != before {
			t.Errorf("%d people: %+v becomes %+v", people, before, g.Threshold)
		}
		choose(strangers)
		g = again(t, g)
		crowd(t, g, people, people+10)
		if kept, given := choose(gallery.Others{}), choose(strangers); kept != given || kept.Cautious || kept.Measured != 50 || kept.Passed > 1 {
			t.Errorf("%d people: %+v by the kept strangers, %+v by given ones", people, kept, given)
		}
		if g.Unseen = true; !again(t, g).Unseen {
			t.Errorf("%d people: the file forgets that they are unseen", people)
		}
	}
}

func TestDamagedStrangers(t *testing.T) {
	g := filled(t, 3, 2, 0.1)
	if err := g.Choose(0.02, gallery.Others{Features: others(), Names: []string{"somebody"}, Unseen: true}); err != nil {
		t.Fatal(err)
	}
	data, err := g.Encode()
	if err != nil {
		t.Fatal(err)
	}
	for _, at := range []int{bytes.Index(data, []byte("somebody")), len(data) - 1} {
		data[at] ^= 1
		if _, err := gallery.Decode(data); !errors.Is(err, gallery.ErrGallery) {
			t.Errorf("byte %d: %v", at, err)
		}
		data[at] ^= 1
	}
}
