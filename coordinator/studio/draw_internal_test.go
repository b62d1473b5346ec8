package studio

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"pupil/coordinator/studio/album"
	"pupil/internal/data/assisted"
	"pupil/internal/learn/confidence"
	"pupil/internal/tools/testfile"
)

// accept records that the labels of a range of images were accepted guesses.
func accept(t *testing.T, s *Studio, from, to int) {
	t.Helper()
	record := assisted.Record{}
	for n := from; n < to; n++ {
		record[album.SumOf(drawn(t, n)).String()] = assisted.Accepted
	}
	if err := record.Add(s.project.Folder); err != nil {
		t.Fatal(err)
	}
}

// The user has labelled six images of each class, and has accepted the guesses for all others.
func TestDrawAfterAcceptedGuesses(t *testing.T) {
	s := start(t, openTest(t))
	fill(t, s, "rose", 0, 50)
	fill(t, s, "tulip", 50, 100)
	accept(t, s, 6, 50)
	accept(t, s, 56, 100)
	draw(t, s, 30)
	own := map[string]int{}
	for _, m := range s.album.TestImages() {
		own[m.Label]++
	}
	if got := s.album.Status().Test; got.Labelled+got.Waiting != 30 || own["rose"] > 3 || own["tulip"] > 3 || !got.Guessed {
		t.Errorf("the test set is %+v, with the labels %v", got, own)
	}
	sections, err := s.album.Board(t.Context(), album.Query{Show: album.ShowTest})
	for _, section := range sections {
		for _, tile := range section.Pictures {
			if tile.Waiting != tile.Guessed || err != nil {
				t.Errorf("%+v, error %v", tile, err)
			}
		}
	}
}

// The guesses for all but six images are accepted, so those six are no fair sample.
func TestDrawAfterAcceptedBoxes(t *testing.T) {
	files := map[string]any{"classes.txt": "cat\n"}
	for n := range 60 {
		name := fmt.Sprint("images/", n, ".png")
		if files[name] = n; n >= 6 {
			files[labelFile(name)] = "0" + box
		}
	}
	s := boxesIn(t, files)
	accept(t, s, 6, 60)
	post(t, s, "/test/draw", 10)
	var paths []album.Path
	for _, m := range s.annotations.Load().where(func(m annotated) bool { return m.waiting }) {
		paths = append(paths, m.Path)
	}
	shown, err := s.showBoxes(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(testfile.Marshal(t, paths))))
	if err != nil || len(paths) != 10 {
		t.Fatalf("%d images wait, error %v", len(paths), err)
	}
	for _, b := range shown.([]boxed) {
		if len(b.Boxes) > 0 || b.Done {
			t.Errorf("a test image shows its guess: %+v", b)
		}
	}
}

// New images give the test set its share of the old ones, but at most a fifth, also class by class.
func TestShareOfNewImages(t *testing.T) {
	for _, c := range []struct{ old, test, asters, roses, want int }{{100, 30, 20, 0, 4}, {100, 15, 20, 0, 3}, {100, 30, 10, 40, 2}, {100, 30, 3, 0, 0}} {
		s := start(t, openTest(t))
		fill(t, s, "rose", 0, c.old/2)
		fill(t, s, "tulip", c.old/2, c.old)
		draw(t, s, c.test)
		trainConstant(t, s, 1, 0, "rose", "tulip")
		fill(t, s, "aster", c.old, c.old+c.asters)
		fill(t, s, "rose", 150, 150+c.roses)
		var got map[string]int
		if due := s.album.Status().Test.Due; due > 0 {
			got = draw(t, s, due)
		}
		if got["aster"] != c.want || got["rose"] != c.roses/5 || s.album.Status().Test.Due > 0 {
			t.Errorf("%+v: the draw is %v, and %d more are due", c, got, s.album.Status().Test.Due)
		}
	}
}

func TestHoldOutForRecall(t *testing.T) {
	for _, c := range []struct {
		counts []int
		tested map[string]int
		wanted confidence.Recalls
		want   float64
	}{
		{[]int{60, 40}, nil, nil, 0.25},
		{[]int{42, 28}, map[string]int{"0": 18, "1": 12}, nil, 0},
		{[]int{100, 100}, nil, nil, 0},
		{[]int{20, 12}, nil, nil, 0}, // Each label counts.
		{[]int{60, 40, 40}, nil, nil, 0},
		{[]int{60, 40, 40}, nil, confidence.Recalls{"1": 0.9}, 0.25},
		{[]int{60, 40}, nil, confidence.Recalls{"1": 0.99}, 1.0 / 3},
	} {
		p := openTest(t)
		for class, count := range c.counts {
			for n := range count {
				testfile.Write(t, p.path(imagesFolder, fmt.Sprint(class), fmt.Sprint(n, ".png")), nil)
			}
		}
		listing, err := album.List(p.path(imagesFolder))
		if got := holdOutFor(listing, c.tested, c.wanted); err != nil || got != c.want {
			t.Errorf("%+v: the share is %v, error %v", c, got, err)
		}
	}
}
