package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

func TestAThirdOfTheGroundIsKeptApart(t *testing.T) {
	s, err := readSituations()
	if err != nil {
		t.Fatal(err)
	}
	apart, names := 0, map[string]bool{}
	for _, r := range s.Runs {
		if names[r.situation().String()] = true; r.Apart {
			apart++
		}
	}
	if 3*apart < len(s.Runs) || len(names) != len(s.Runs) {
		t.Errorf("%d situations have %d names, and %d are kept apart", len(s.Runs), len(names), apart)
	}
}

func TestCuts(t *testing.T) {
	g := ground{sets: t.TempDir(), work: t.TempDir()}
	for i := range 30 {
		testfile.Write(t, filepath.Join(g.sets, "pets", []string{"cat", "dog", "eel"}[i%3], fmt.Sprint(i, ".jpg")), fmt.Append(nil, i))
	}
	g.Folders = map[string][]cut{
		"few":     {{From: "pets", Each: 2}},
		"others":  {{From: "pets", Skip: 2, Unlabelled: true}},
		"renamed": {{From: "pets", Classes: 2, Without: "cat", Share: 0.5}, {From: "pets", Only: "eel", Each: 1, As: "dog"}},
		"absent":  {{From: "plants"}},
	}
	contents := func(name, pattern string) (images []string) {
		folder, err := g.folder(name)
		if err != nil {
			t.Fatal(err)
		}
		files, _ := fs.Glob(os.DirFS(folder), pattern)
		for _, file := range files {
			images = append(images, string(testfile.Read(t, filepath.Join(folder, file))))
		}
		return images
	}
	few, others := contents("few", "*/*.jpg"), contents("others", "*.jpg")
	if all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(few, others)))); len(few) != 6 || len(others) != 24 || len(all) != 30 {
		t.Errorf("the labelled images are %v, and the others %v", few, others)
	}
	if dogs := contents("renamed", "dog/*"); len(dogs) != 6 || len(contents("renamed", "*/*")) != 6 {
		t.Errorf("the dogs are %v", dogs)
	}
	if _, err := g.folder("absent"); !errors.As(err, new(*missingSet)) {
		t.Errorf("a missing set gives %v", err)
	}
}

func TestTheRowsOfTheGround(t *testing.T) {
	cats, update := situation{"all labels", "cats", false}, situation{"update", "a new class", true}
	all := attempts{
		{situation: update, Way: byDefault, Score: 80, Worst: 60, Recalls: map[string]float64{"old": 60, "new": 100}, Teacher: "dinov2"},
		{situation: update, Way: oldStudent, Score: 45, Recalls: map[string]float64{"old": 90, "new": 0}},
		{situation: update, Way: "fresh run", Score: 83, Recalls: map[string]float64{"old": 70, "new": 96}},
		{situation: cats, Way: byDefault, Score: 90, Worst: 70, Range: []float64{92, 99}, Missed: 2},
		{situation: cats, Way: byDefault, Seed: 1, Score: 92, Worst: 80},
		{situation: cats, Way: "no teacher", Score: 89},
		{Kind: "only a way", Way: "no teacher", Score: 50},
	}
	got := all.runTable() + all.regrets()
	for _, want := range []string{
		"| all labels: cats | none | 91.0 (2 seeds) | 75 | 92 to 99, **missed by 2** | 89.0, no teacher | 0.0 |\n| **kept apart** |",
		"| update: a new class | DINOv2 | 80.0 | 60; an old one loses 10 | | 83.0, fresh run | 3.0 |\n| situations",
		"| used for tuning | 1 | 0.00 | 0 |",
		"| kept apart | 1 | 3.00 | 1 | 3.0 (update: a new class) |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
}

func TestTally(t *testing.T) {
	marks := tally[string]{}
	for _, answer := range []string{"good", "good", "good"} {
		marks.add("good", answer)
	}
	marks.add("bad", "good")
	marks.add("bad", "bad")
	if marks.accuracy() != 80 || marks.meanRecall() != 75 || marks.worst() != 50 {
		t.Errorf("the accuracy is %v, the mean recall %v and the worst %v", marks.accuracy(), marks.meanRecall(), marks.worst())
	}
}
