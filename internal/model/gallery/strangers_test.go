package gallery_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"pupil/internal/model/gallery"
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
		if got := choose(gallery.Others{}); !got.Cautious || got.Measured != 0 || got.Cosine < (1+4*plain)/5 || got.Cosine > (4+plain)/5 {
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

// One pair of lookalikes raises the cautious threshold above their cosine, but not above that of everybody's own images.
func TestLookalikesLockNobodyOut(t *testing.T) {
	const people = 10
	g := gallery.New("student", 3*people)
	for image := range 2 * people {
		person, features := image/2, make([]float32, 3*people)
		features[person], features[people+image] = 1, 0.4 // a person's two images have a cosine of 0.86
		if person == 1 {
			features[0], features[1] = 0.92, 0.39 // and these have 0.79 with the first person's
		}
		if _, err := g.Add(fmt.Sprint(person), fmt.Sprint(image), features); err != nil {
			t.Fatal(err)
		}
	}
	if err := g.Choose(0.01, gallery.Others{}); err != nil || g.Threshold.Cosine < 0.82 || g.Threshold.Accepted != 1 {
		t.Errorf("%+v, %v", g.Threshold, err)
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

// The entries measure the rate only if the student never saw them, and they are many, and of many identities.
func TestFewEntriesAreCautious(t *testing.T) {
	for _, c := range []struct {
		people, each int
		cautious     bool
	}{{5, 3, true}, {40, 2, true}, {4, 30, true}, {40, 3, false}} {
		g := filled(t, c.people, c.each, 0.1)
		g.Unseen = true
		if err := g.Choose(0.01, gallery.Others{}); err != nil || g.Threshold.Cautious != c.cautious {
			t.Errorf("%+v: %+v, %v", c, g.Threshold, err)
		}
	}
}
