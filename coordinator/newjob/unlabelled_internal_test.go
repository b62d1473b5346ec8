package newjob

import (
	"errors"
	"fmt"
	"image"
	"image/color"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/recipe"
	"pupil/coordinator/wire"
	"pupil/internal/tools/testfile"
	"pupil/storage/dataset"
)

// album writes images into a new folder. Each folder in it gets those of a range of numbers, and a number always gives the same image.
func album(t *testing.T, folders map[string][2]int) string {
	t.Helper()
	root := t.TempDir()
	for folder, numbers := range folders {
		for i := numbers[0]; i < numbers[1]; i++ {
			img(t, filepath.Join(root, folder, fmt.Sprint(i-numbers[0], ".png")), color.RGBA{uint8(40 * i), uint8(67 * i), uint8(5 * i), 255})
		}
	}
	return root
}

func quiet(t *testing.T, c Config, notices *[]string) *maker {
	c.Notice, c.Progress = func(text string) { *notices = append(*notices, text) }, func(string, string) Progress { return noProgress{} }
	return &maker{Config: c, work: t.TempDir(), result: &Result{}}
}

func TestHeaps(t *testing.T) {
	type folders = map[string][2]int
	for name, c := range map[string]struct {
		images, unlabelled folders
		classes            []string
		labelled           []int
		pool, held         int
		said               string
	}{
		"beside the labels": {folders{"a": {0, 5}, "b": {5, 10}}, folders{"x": {10, 13}, "a": {13, 17}}, nil, []int{5, 5}, 7, 0, ""},
		"among the classes": {folders{"a": {0, 5}, "b": {5, 10}, "Unlabeled": {10, 16}}, folders{"": {16, 18}}, nil, []int{5, 5}, 8, 0, ""},
		"many labels":       {folders{"a": {0, 25}, "b": {25, 50}}, folders{"": {50, 52}}, nil, []int{20, 20}, 2, 10, ""},
		"with copies":       {folders{"train/a": {0, 2}, "train/b": {2, 4}, "test/a": {4, 6}}, folders{"": {0, 9}}, nil, []int{2, 2}, 3, 2, "6 duplicates"},
		"words alone":       {folders{"": {0, 6}}, nil, []string{"b", "a"}, []int{0, 0}, 6, 0, ""},
		"words and labels":  {folders{"a": {0, 5}, "2024": {5, 9}}, nil, []string{"b", "a"}, []int{0, 5}, 4, 0, "count as unlabelled: 2024"},
	} {
		t.Run(name, func(t *testing.T) {
			var notices []string
			m, w := quiet(t, Config{Pictures: album(t, c.images), Classes: c.classes}, &notices), recipe.Requirements{}
			if c.unlabelled != nil {
				m.Unlabelled = album(t, c.unlabelled)
			}
			if err := m.pack(t.Context(), &w); err != nil {
				t.Fatal(err)
			}
			r := m.result
			if !w.Head || !slices.Equal(w.Pictures.Classes, c.labelled) || r.Unlabelled != c.pool || r.HeldOut != c.held || len(r.LeftOut) > 0 ||
				r.Train != c.pool+c.labelled[0]+c.labelled[1] || (w.Prompt != "") != (c.classes != nil) || !strings.Contains(fmt.Sprint(notices), c.said) {
				t.Errorf("%+v\n%+v\n%q", r, w, notices)
			}
		})
	}
}

func TestAHeapNeedsClasses(t *testing.T) {
	var notices []string
	unlabelled := album(t, map[string][2]int{"": {0, 4}})
	if err := quiet(t, Config{Pictures: unlabelled, Unlabelled: unlabelled}, &notices).pack(t.Context(), &recipe.Requirements{}); !errors.Is(err, ErrUsage) {
		t.Errorf("without classes: %v", err)
	}
}

func TestLongImagesAreSeenWhole(t *testing.T) {
	for width, want := range map[int]bool{30: false, 40: true} {
		root := t.TempDir()
		for i := range 6 {
			strip := image.NewGray(image.Rect(0, 0, width, 20))
			strip.Pix[i] = 255
			testfile.Write(t, filepath.Join(root, fmt.Sprint(i%2), fmt.Sprint(i, ".png")), testfile.PNG(t, strip))
		}
		if _, w := pack(t, root); w.Pictures.Long != want {
			t.Errorf("%d x 20 pixels: long is %v", width, w.Pictures.Long)
		}
	}
}

// TestUnlabelledAreHeldOut: beside few labels, and never with a copy among those to train on.
func TestUnlabelledAreHeldOut(t *testing.T) {
	root, photos := t.TempDir(), map[string]int{}
	for i := range 216 {
		folder, data := "unlabelled", augmented(t, i/2, 3*(i%2))
		if i%36 == 0 {
			folder = fmt.Sprint("class", i/36%2)
		}
		testfile.Write(t, filepath.Join(root, folder, dataset.Sum(data)+".png"), data)
		photos[dataset.Sum(data)] = i / 2
	}
	m, w := pack(t, root)
	held := map[int]int{}
	for _, sum := range sums(t, filepath.Join(m.work, spareFolder)) {
		held[photos[sum]]++
	}
	if r := m.result; len(held) != 13 || r.HeldOutUnlabelled != 26 || r.Train != 190 || r.Unlabelled != 184 || r.HeldOut != 0 || w.Test != "" || w.Spare == "" {
		t.Errorf("held out by photo: %v, %+v", held, r)
	}
	m = quiet(t, Config{Pictures: root, HoldOut: -1}, new([]string))
	if err := m.pack(t.Context(), &recipe.Requirements{}); err != nil || m.result.Train != 216 {
		t.Errorf("--hold-out 0: %+v, %v", m.result, err)
	}
}

// A teacher that is too slow for the heap sees a part of it, and the job has only that part and the labelled images.
func TestThin(t *testing.T) {
	heap := t.TempDir()
	for i := range 600 {
		img(t, filepath.Join(heap, fmt.Sprint(i, ".png")), color.RGBA{uint8(i), uint8(i / 256 * 50), 9, 255})
	}
	for each, thinned := range map[float64]bool{1e-6: false, 1: true} {
		var notices []string
		m, w := quiet(t, Config{Pictures: album(t, map[string][2]int{"a": {0, 5}, "b": {5, 10}}), Unlabelled: heap, Minutes: 10}, &notices), recipe.Requirements{}
		m.features = func(func(string, []float32) error) error { return nil }
		if err := m.pack(t.Context(), &w); err != nil {
			t.Fatal(err)
		}
		look := &wire.Look{Images: w.Pictures.Train}
		if err := m.thin(t.Context(), &w, look, each); err != nil {
			t.Fatal(err)
		}
		packed, err := m.packed(t.Context(), dataset.SplitTrain)
		if err != nil {
			t.Fatal(err)
		}
		r := m.result
		if (r.Omitted > 0) != thinned || thinned && r.Unlabelled != leastHeap || r.Train != 10+r.Unlabelled || packed.Count() != r.Train || look.Images != r.Train ||
			!slices.Equal(w.Pictures.Classes, []int{5, 5}) {
			t.Errorf("at %g minutes an image: %+v, and %d are packed", each, r, packed.Count())
		}
	}
}
