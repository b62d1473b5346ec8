package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/job/wire"
)

// This file holds the ground's tier of whole runs.

const (
	oldStudent   = "old student"    // the way of an update that does nothing
	teachersHead = "teacher's head" // the way without a student, whose words are the arguments of fit-head
)

// runSituation is an entry of runs in ground.yaml.
type runSituation struct {
	Kind, Name string
	Apart      bool

	First, Train string            // the arguments of train; with a First, Train has those of update
	Ways         map[string]string // those of train too; "..." stands for Train
	Test         string
	Recall       bool    // the score is the mean recall, and not the accuracy
	Span         float64 // of a number, whose score is the share of this that its mean error leaves
}

func (r runSituation) situation() situation { return situation{r.Kind, r.Name, r.Apart} }

// ways returns the names of its ways, the default first.
func (r runSituation) ways() []string {
	if r.First != "" {
		return slices.Concat([]string{byDefault, oldStudent}, slices.Sorted(maps.Keys(r.Ways)))
	}
	return slices.Concat([]string{byDefault}, slices.Sorted(maps.Keys(r.Ways)))
}

// words returns the arguments of a way.
func (r runSituation) words(way string) []string {
	line := map[string]string{byDefault: r.Train, oldStudent: r.First}[way] + strings.Replace(r.Ways[way], "...", r.Train, 1)
	return strings.Fields(line)
}

func (g *ground) tryRuns(ctx context.Context) error {
	build := crc32.NewIEEE()
	for _, program := range []string{"bin/coordinator", "bin/worker"} {
		data, err := os.ReadFile(program)
		if err != nil {
			return err
		}
		build.Write(data)
	}
	for _, r := range g.Runs {
		for _, way := range r.ways() {
			a := attempt{situation: r.situation(), Way: way, Seed: g.seed, Setup: g.setup(r.words(way), r.Test)}
			if way == byDefault {
				a.Setup = checksum(a.Setup, g.setup(r.words(oldStudent), ""), build.Sum32())
			}
			done := slices.ContainsFunc(g.kept, func(old attempt) bool { return a.replaces(old) && old.Setup == a.Setup })
			if done || !g.only.MatchString(a.String()) || !g.ways.MatchString(way) {
				continue
			}
			fmt.Fprintf(os.Stderr, "\n%v, %s\n", a.situation, way)
			if err := g.tryRun(ctx, r, &a, build.Sum32()); missing(a.situation, err) {
				break
			} else if err != nil {
				return fmt.Errorf("%v, %s: %w", a.situation, way, err)
			}
			if err := g.keep(a); err != nil {
				return err
			}
		}
	}
	return nil
}

// setup returns a checksum of all that decides a training but the programs, and of a test folder.
func (g *ground) setup(words []string, test string) string {
	cuts := [][]cut{g.Folders[test]}
	for _, word := range words {
		cuts = append(cuts, g.Folders[strings.TrimPrefix(word, "@")])
	}
	return checksum(words, test, cuts, g.minutes*float64(runtime.NumCPU()), g.seed)
}

// tryRun trains in one way, and fills in the attempt. Situations that give one build the same command share its training.
func (g *ground) tryRun(ctx context.Context, r runSituation, a *attempt, build uint32) error {
	test, err := g.folder(r.Test)
	if err != nil {
		return err
	}
	if a.Way == teachersHead {
		return g.tryHead(ctx, r, a, test)
	}
	train := func(words []string) (string, training, error) {
		folder := filepath.Join(g.work, checksum(g.setup(words, ""), build))
		args, err := g.expand(words)
		if err != nil {
			return "", training{}, err
		}
		t, err := trainOnce(ctx, folder, g.minutes, args...)
		return folder, t, err
	}
	var folder string
	var t training
	if a.Way != byDefault || r.First == "" {
		folder, t, err = train(r.words(a.Way))
	} else if folder, _, err = train(r.words(oldStudent)); err == nil {
		folder, t, err = g.update(ctx, folder, r.words(byDefault), a.Setup)
	}
	if err != nil {
		return err
	}
	a.Teacher, a.Seconds, a.GB, a.Recipe = t.Init.Teacher, math.Round(t.Wall), math.Round(float64(t.Memory)/1e8)/10, t.Recipe
	return r.score(ctx, a, t, filepath.Join(folder, wire.StudentFolder), test)
}

// tryHead fits a head to a teacher's features of the labels, and fills in the attempt.
func (g *ground) tryHead(ctx context.Context, r runSituation, a *attempt, test string) error {
	args, err := g.expand(r.words(a.Way))
	if err != nil {
		return err
	}
	args = slices.DeleteFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--set") }) // a head has no seed
	model := filepath.Join(g.work, a.Setup) + "/"
	defer os.RemoveAll(model)
	cmd := exec.CommandContext(ctx, "bin/worker", append([]string{"fit-head", "--out", model}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return r.score(ctx, a, training{}, model, test)
}

// update continues a copy of a run, so that other situations still find the run as it was.
func (g *ground) update(ctx context.Context, first string, words []string, setup string) (folder string, t training, err error) {
	old, folder := filepath.Join(g.work, setup+"-old"), filepath.Join(g.work, setup)
	args, err := g.expand(words)
	if err == nil {
		err = os.RemoveAll(old)
	}
	if err == nil {
		err = os.CopyFS(old, os.DirFS(first))
	}
	if err == nil {
		t, err = runOnce(ctx, folder, slices.Concat([]string{"update", old}, args))
	}
	return folder, t, err
}

// expand puts paths in place of the folders among some arguments, and adds the seed.
func (g *ground) expand(words []string) (args []string, err error) {
	for _, word := range words {
		if name, isFolder := strings.CutPrefix(word, "@"); isFolder {
			if word, err = g.folder(name); err != nil {
				return nil, err
			}
		}
		args = append(args, word)
	}
	if g.seed != 0 {
		args = append(args, fmt.Sprint("--set=seed=", g.seed))
	}
	return args, nil
}

// score measures a student on the test images, and compares the result with the range that its run has printed.
func (r runSituation) score(ctx context.Context, a *attempt, t training, model, test string) error {
	if a.Task = t.Init.Task; a.Task != "" {
		scored, err := scoreOn(ctx, model, test)
		if err != nil {
			return err
		}
		if a.Score, err = strconv.ParseFloat(strings.Fields(scored.Score)[0], 64); r.Span > 0 {
			a.Score = points(1 - a.Score/r.Span)
		} else if s := t.Score; s != nil {
			a.checkRange(s.Value-s.Margin, s.Value+s.Margin, a.Score)
		}
		return err
	}
	marks, err := markAnswers(ctx, model, test)
	if err != nil {
		return err
	}
	figure := map[bool]float64{false: marks.accuracy(), true: marks.meanRecall()}
	if a.Score, a.Worst = figure[r.Recall], marks.worst(); r.First != "" {
		a.Recalls = marks.recalls()
	}
	if c := t.Classifier; c != nil && c.Range != nil && !c.Range.AtHome && !strings.Contains(r.Train, "--site") {
		a.checkRange(c.Range.Low, c.Range.High, figure[c.Range.MeanRecall])
	}
	return nil
}

// checkRange notes a printed range of shares, and how far the points of a figure lie outside it.
func (a *attempt) checkRange(low, high, figure float64) {
	a.Range = []float64{math.Round(100 * max(0, low)), math.Round(100 * min(1, high))}
	a.Missed = max(0, a.Range[0]-math.Round(figure), math.Round(figure)-a.Range[1])
}

// markAnswers has a model answer the images of a folder with a subfolder for each class.
func markAnswers(ctx context.Context, model, test string) (tally[string], error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, "bin/worker", "predict", "--json", "--top=1", "--labels=none", model, test)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	marks := tally[string]{}
	for lines := json.NewDecoder(bytes.NewReader(out)); lines.More(); {
		var answer struct {
			Name    string
			Classes []struct{ Class string }
		}
		if err := lines.Decode(&answer); err != nil || len(answer.Classes) == 0 {
			return nil, fmt.Errorf("%s has given no class for %q: %v", cmd, answer.Name, err)
		}
		marks.add(filepath.Base(filepath.Dir(answer.Name)), answer.Classes[0].Class)
	}
	return marks, nil
}
