package plan

import (
	"errors"
	"fmt"
	"image"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/usage"
	"pupil/internal/data/dataset"
	"pupil/internal/tools/testfile"
)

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
			config := Config{Pictures: album(t, c.images), Classes: c.classes}
			if c.unlabelled != nil {
				config.Unlabelled = album(t, c.unlabelled)
			}
			m := packed(t, config)
			r, w := m.made(), m.d.requirements()
			if !w.Head || !slices.Equal(w.Pictures.Classes, c.labelled) || r.Unlabelled != c.pool || r.HeldOut != c.held || len(r.LeftOut) > 0 ||
				r.Train != c.pool+c.labelled[0]+c.labelled[1] || (w.Prompt != "") != (c.classes != nil) || !strings.Contains(m.said(), c.said) {
				t.Errorf("%+v\n%+v\n%q", r, w, m.notices)
			}
		})
	}
}

func TestAHeapNeedsClasses(t *testing.T) {
	unlabelled := album(t, map[string][2]int{"": {0, 4}})
	if err := newStages(t, Config{Pictures: unlabelled, Unlabelled: unlabelled}).pack(); !errors.Is(err, usage.Err) {
		t.Errorf("without classes: %v", err)
	}
}

func TestLongImagesAreSeenWhole(t *testing.T) {
	for width, want := range map[int]bool{30: false, 40: true} {
		root := t.TempDir()
		for i := range 6 {
			strip := image.NewGray(image.Rect(0, 0, width, 20))
			strip.Pix[10*width+width/2+i] = 255
			testfile.Write(t, filepath.Join(root, fmt.Sprint(i%2), fmt.Sprint(i, ".png")), testfile.PNG(t, strip))
		}
		m := packed(t, Config{Pictures: root})
		if v := must(m.chooseViews(t.Context(), m.d)); v.Long != want {
			t.Errorf("%d x 20 pixels: long is %v", width, v.Long)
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
	m := packed(t, Config{Pictures: root})
	w := m.d.requirements()
	held := map[int]int{}
	for _, sum := range m.sums(spareFolder) {
		held[photos[sum]]++
	}
	if r := m.made(); len(held) != 13 || r.HeldOutUnlabelled != 26 || r.Train != 190 || r.Unlabelled != 184 || r.HeldOut != 0 || w.Test != "" || w.Spare == "" {
		t.Errorf("held out by photo: %v, %+v", held, r)
	}
	if r := packed(t, Config{Pictures: root, HoldOut: -1}).made(); r.Train != 216 {
		t.Errorf("--hold-out 0: %+v", r)
	}
}
