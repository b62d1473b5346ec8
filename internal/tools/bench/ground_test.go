package main

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststudent"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestAThirdOfEachTierIsKeptApart(t *testing.T) {
	s, names := must(readSituations()), map[string]bool{}
	for _, tier := range [][]runSituation{s.Short, s.Long} {
		apart := 0
		for _, r := range tier {
			if names[r.situation().String()] = true; r.Apart {
				apart++
			}
		}
		if 3*apart < len(tier) {
			t.Errorf("%d of %d situations are kept apart", apart, len(tier))
		}
	}
	if len(names) != len(s.runs()) {
		t.Errorf("%d situations have %d names", len(s.runs()), len(names))
	}
}

func TestWhatMakesARunStale(t *testing.T) {
	tree := os.DirFS("../../..")
	recipe := must(fingerprint(tree, "classes"))
	for name, c := range map[string]struct {
		change func(*situations, *attempt)
		stale  bool
	}{
		"nothing":         {func(*situations, *attempt) {}, false},
		"another cut":     {func(s *situations, _ *attempt) { s.Folders["waste"][0].Each++ }, false},
		"the recipe":      {func(_ *situations, a *attempt) { a.Recipe = "another" }, true},
		"the speeds":      {func(s *situations, _ *attempt) { s.Speeds.Convolution *= 2 }, true},
		"its images":      {func(s *situations, _ *attempt) { s.Folders["cats"][0].Each++ }, true},
		"its test images": {func(s *situations, _ *attempt) { s.Folders["cats-test"][1].Each++ }, true},
	} {
		for _, way := range []string{byDefault, "no teacher"} {
			s := must(readSituations())
			a := attempt{situation: s.Short[0].situation(), Way: way, Seed: 2, Setup: s.setup(s.Short[0], way, 2), Recipe: recipe}
			if c.change(&s, &a); must(s.at(s.Short, attempts{a}, tree))[0].stale != c.stale {
				t.Errorf("%s, after a change of %s: stale should be %t", way, name, c.stale)
			}
		}
	}
}

// TestMarginsHold draws situations whose seeds differ by unequal amounts, around a known gain.
func TestMarginsHold(t *testing.T) {
	const draws, gain = 2000, 0.5
	r := random.New(random.PurposeTest)
	for _, deviations := range [][]float64{{1}, {0.5, 1, 1, 2}} {
		held := 0
		for range draws {
			var all []difference
			for _, deviation := range deviations {
				all = append(all, difference{gain + deviation*r.Normal(), gain + deviation*r.Normal(), gain + deviation*r.Normal()})
			}
			if value, margin := estimate(all); math.Abs(value-gain) <= margin {
				held++
			}
		}
		if share := float64(held) / draws; share < 0.93 || share > 0.98 {
			t.Errorf("with deviations of %v, the margin holds in %.1f%% of the draws", deviations, 100*share)
		}
	}
}

func TestCuts(t *testing.T) {
	g := ground{sets: t.TempDir(), work: t.TempDir()}
	for i := range 30 {
		testfile.Write(t, filepath.Join(g.sets, "pets", []string{"cat", "dog", "eel"}[i%3], fmt.Sprint(i, ".jpg")), fmt.Append(nil, i))
	}
	testfile.Write(t, filepath.Join(g.sets, "pets", "breeds.csv"), []byte("file,breed"))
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

func TestStudentsAreTimedByTheirWeights(t *testing.T) {
	g := ground{work: t.TempDir(), file: filepath.Join(t.TempDir(), "ground.jsonl"), only: regexp.MustCompile("")}
	teststudent.WriteCostly(t, filepath.Join(g.work, "run", "student"), 1)
	testfile.Write(t, filepath.Join(g.work, "run.json"), []byte(`{"weights_sha256": "0123456789abcdef"}`))
	here, gone := attempt{Way: byDefault, Seed: 1, Weights: "01234567"}, attempt{Way: byDefault, Seed: 2, Weights: "76543210", MS: 1234}
	if err := errors.Join(g.keep(here, gone), g.timeStudents(t.Context())); err != nil {
		t.Fatal(err)
	}
	if kept := must(readLines[attempt](g.file)); len(kept) != 2 || kept[0].MS == 0 || kept[1].MS != gone.MS {
		t.Errorf("the file has %+v", kept)
	}
}

func TestTheRowsOfTheGround(t *testing.T) {
	cats, update, old := situation{"all labels", "cats", false}, situation{"update", "a new class", true}, situation{"all labels", "waste", false}
	all := attempts{
		{situation: update, Way: byDefault, Seed: 1, Score: 80, Worst: 60, Recalls: map[string]float64{"old": 60, "new": 100}, Teacher: "dinov2"},
		{situation: update, Way: oldStudent, Seed: 1, Score: 45, Recalls: map[string]float64{"old": 90, "new": 0}},
		{situation: update, Way: "fresh run", Seed: 1, Score: 83, Recalls: map[string]float64{"old": 70, "new": 96}},
		{situation: cats, Way: byDefault, Seed: 1, Score: 90, Worst: 70, Range: []float64{88, 99}},
		{situation: cats, Way: byDefault, Seed: 2, Score: 92, Worst: 80, MS: 7, Range: []float64{94, 99}, Missed: 2},
		{situation: cats, Way: "no teacher", Seed: 2, Score: 90.9},
		{situation: cats, Way: "no teacher", Seed: 1, Score: 89.1},
		{situation: cats, Way: inPyTorch, Seed: 1, Score: 88},
		{situation: cats, Way: "SigLIP", Seed: 1, Score: 99, stale: true},
		{situation: old, Way: byDefault, Seed: 1, Score: 70, stale: true},
		{situation: old, Way: "no teacher", Seed: 1, Score: 79, stale: true},
		{Kind: "only a way", Way: "no teacher", Score: 50},
	}
	got := all.runTables() + all.by("no teacher").renamed().gains(all.by(byDefault).fresh())
	for _, want := range []string{
		"| all labels: cats | none | 7 | 91.0 | 90.0 to 92.0 | 75 | 94 to 99, **missed by 2** | 90.0, no teacher | +1.0 ± 1.3 | +3.0 |",
		"| all labels: waste | none | | 70.0† | | 0 | | 79.0, no teacher | -9.0 | |\n| **kept apart** |",
		"| update: a new class | DINOv2 | | 80.0 | | 60; an old one loses 10 | | 83.0, fresh run | -3.0 | |",
		"| used for tuning | 1 | 0.00 | 0 | 0.0 (all labels: cats) | 1.4 |",
		"| kept apart | 1 | 3.00 | 1 | 3.0 (update: a new class) | |",
		"| 2 | 1 | 8 | 2 (all labels: cats) |",
		"| all labels: cats | 91.0 | 90.0 | -1.0 ± 1.3 |\n| **mean** | | | -1.0 ± 1.3 |",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
}

// renamed passes some attempts off as those of a trial's default.
func (all attempts) renamed() attempts {
	for i := range all {
		all[i].Way = byDefault
	}
	return all
}

func TestAUCOfAnswers(t *testing.T) {
	answers := testAnswers{[]string{"bad", "good"}, []int{0, 0, 1, 1}, [][]float64{{0.9, 0.1}, {0.3, 0.7}, {0.4, 0.6}, {0, 1}}}
	if answers.auc() != 75 || answers.marks().accuracy() != 75 {
		t.Errorf("the AUC is %v, and the accuracy %v", answers.auc(), answers.marks().accuracy())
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
