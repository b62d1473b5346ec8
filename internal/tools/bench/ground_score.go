package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
)

// This file scores the ground's students on their test images.

// What a classifier may be judged by, besides its accuracy.
const byMeanRecall, byAUC = "mean recall", "AUC"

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
	answers, err := answersOf(ctx, model, test)
	if err != nil {
		return err
	}
	r.judge(a, answers)
	if c := t.Classifier; c != nil && c.Range != nil && !c.Range.AtHome && !strings.Contains(r.Train, "--site") && !strings.Contains(r.Train, "--min-recall") {
		reached := answers.marks().accuracy()
		if c.Range.MeanRecall {
			reached = answers.marks().meanRecall()
		}
		a.checkRange(c.Range.Low, c.Range.High, reached)
	}
	return nil
}

// judge gives an attempt the scores of a classifier's answers.
func (r runSituation) judge(a *attempt, answers testAnswers) {
	marks := answers.marks()
	switch r.Judged {
	case byMeanRecall:
		a.Score = marks.meanRecall()
	case byAUC:
		a.Score = answers.auc()
	default:
		a.Score = marks.accuracy()
	}
	if a.Worst = marks.worst(); r.First != "" {
		a.Recalls = marks.recalls()
	}
}

// checkRange notes a printed range of shares, and how far the points that were reached lie outside it.
func (a *attempt) checkRange(low, high, reached float64) {
	a.Range = []float64{math.Round(100 * max(0, low)), math.Round(100 * min(1, high))}
	a.Missed = max(0, a.Range[0]-math.Round(reached), math.Round(reached)-a.Range[1])
}

// testAnswers are a classifier's answers for labelled images.
type testAnswers struct {
	Classes       []string
	Labels        []int
	Probabilities [][]float64
}

// class returns the number of a class, and adds one that is new.
func (t *testAnswers) class(name string) int {
	if !slices.Contains(t.Classes, name) {
		t.Classes = append(t.Classes, name)
	}
	return slices.Index(t.Classes, name)
}

func (t testAnswers) marks() tally[string] {
	marks := tally[string]{}
	for i, label := range t.Labels {
		marks.add(t.Classes[label], t.Classes[vector.Argmax(t.Probabilities[i])])
	}
	return marks
}

// auc is that of two classes, in points.
func (t testAnswers) auc() float64 {
	var odds [2][]float32
	for i, label := range t.Labels {
		odds[label] = append(odds[label], float32(math.Log(t.Probabilities[i][0]/t.Probabilities[i][1])))
	}
	return points(confidence.AUC(odds[0], odds[1]))
}

// answersOf has a model answer the images of a folder with a subfolder for each class. Only the two best classes of an image get their probabilities.
func answersOf(ctx context.Context, model, test string) (t testAnswers, err error) {
	var messages bytes.Buffer
	cmd := exec.CommandContext(ctx, "bin/worker", "predict", "--json", "--top=2", "--labels=none", model, test)
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		return t, fmt.Errorf("%s: %w\n%s", cmd, err, &messages)
	}
	for lines := json.NewDecoder(bytes.NewReader(out)); lines.More(); {
		var answer struct {
			Name    string
			Classes []struct {
				Class       string
				Probability float64
			}
		}
		if err := lines.Decode(&answer); err != nil || len(answer.Classes) < 2 {
			return t, fmt.Errorf("%s has not given two classes for %q: %v", cmd, answer.Name, err)
		}
		first, second := t.class(answer.Classes[0].Class), t.class(answer.Classes[1].Class)
		row := make([]float64, len(t.Classes))
		row[first], row[second] = answer.Classes[0].Probability, answer.Classes[1].Probability
		t.Labels, t.Probabilities = append(t.Labels, t.class(filepath.Base(filepath.Dir(answer.Name)))), append(t.Probabilities, row)
	}
	return t, nil
}
