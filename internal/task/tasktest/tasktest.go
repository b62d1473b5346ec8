// Package tasktest is a tiny second task, which tests add to the list to check that Pupil goes through package task.
package tasktest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/augment/sheet"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/net/graph"
	"pupil/internal/task"
	"pupil/internal/task/classes"
	"pupil/internal/task/tasks"
	"pupil/loss"
)

// Position learns where an object is, from 0 at the left edge to 1 at the right, as a distribution over the image's two halves.
type Position struct{}

// Add lists Position until the test ends. The test must not be parallel.
func Add(t testing.TB) {
	before := tasks.All
	tasks.All = append(slices.Clip(before), Position{})
	t.Cleanup(func() { tasks.All = before })
}

// Name implements task.Task.
func (Position) Name() string { return "position" }

// Traits implements task.Task.
func (p Position) Traits() task.Traits {
	return task.Traits{Kind: target.KindOf(p.Name()), Compared: "positions"}
}

// Read takes the positions from the ends of file names such as a_0.25.png, unless the images are packed.
func (p Position) Read(ctx context.Context, place task.Place) (dataset.Parts, error) {
	parts, err := place.Images(ctx, p.Name())
	for _, s := range parts {
		for i, m := range s.Images {
			if _, x, named := strings.Cut(strings.TrimSuffix(path.Base(m.Name), ".png"), "_"); named && m.Target == "" {
				s.Images[i].Target = x
			}
		}
	}
	return parts, err
}

// Follow labels a view with the half that the object is in.
func (Position) Follow(s dataset.Sample, v task.View) (dataset.Sample, error) {
	if s.Target == "" {
		return s, nil
	}
	x, err := strconv.ParseFloat(s.Target, 64)
	x, _ = v.Locate(x, 0.5)
	s.Label = half(x)
	return s, err
}

func half(x float64) int { return min(1, max(0, int(2*x))) }

// FitHead fits a classifier of the halves.
func (Position) FitHead(ctx context.Context, d *dataset.Dataset, images []int, p fewshot.Problem) (*task.Head, error) {
	targets, err := d.Targets(ctx)
	if err != nil {
		return nil, err
	}
	p.Classes, p.Labels = 2, nil
	for _, image := range images {
		if targets[image] == "" {
			p.Labels = append(p.Labels, -1)
			continue
		}
		x, err := strconv.ParseFloat(targets[image], 64)
		if err != nil {
			return nil, err
		}
		p.Labels = append(p.Labels, half(x))
	}
	return classes.Task{}.FitHead(ctx, d, images, p)
}

// Blend implements task.Teacher.
func (Position) Blend(logits, own, other []float32, share float64) {
	classes.Task{}.Blend(logits, own, other, share)
}

// Logits implements task.Student.
func (Position) Logits(dataset.Manifest) []string { return []string{"left", "right"} }

// Term implements task.Student.
func (Position) Term(_ context.Context, _ *dataset.Dataset, t task.Term) (loss.Config, error) {
	if t.Balance > 0 {
		return loss.Config{}, errors.New("positions cannot be balanced")
	}
	return t.Config, nil
}

// Readout is the distribution's mean.
func (Position) Readout(names []string, _ task.Calibration) *graph.Graph {
	b := graph.NewBuilder(1, len(names))
	b.Op(graph.Op{
		Type: graph.Linear, Name: "across", In: []int{b.Softmax(0, "halves")},
		Weight: graph.Constant("centres", []float32{0.25, 0.75}, 1, 2), Bias: graph.Constant("zero", []float32{0}, 1),
	}, graph.Shape{H: 1, W: 1, C: 1})
	return b.Graph
}

// Export implements task.Student.
func (Position) Export([]string, task.Calibration) task.Export {
	return task.Export{Outputs: []string{"across"}, Print: func(string) string { return "print(across[0])" }}
}

// Agreement implements task.Predictor.
func (Position) Agreement(a, b task.Prediction) task.Agreement {
	return task.Agreement{Distance: math.Abs(a.(prediction).Across - b.(prediction).Across)}
}

// Predict computes the same as Readout.
func (Position) Predict(out task.Outputs, _ task.Options) task.Prediction {
	vector.Softmax(out.Logits)
	return prediction{0.25 + 0.5*out.Logits[1]}
}

// Columns implements task.Predictor.
func (Position) Columns([]string, task.Options) []string { return []string{"across"} }

// NewScorer measures the mean absolute error.
func (Position) NewScorer() task.Scorer { return &meanError{} }

// Grade counts a miss by half the image as all wrong.
func (Position) Grade(p task.Prediction, _ task.Outputs, t task.Truth) (task.Grade, error) {
	x, err := strconv.ParseFloat(t.Target, 64)
	miss := min(1, math.Round(200*math.Abs(p.(prediction).Across-x))/100)
	return task.Grade{Right: 1 - miss, Loss: miss, Label: t.Target, Answer: fmt.Sprintf("%.2f", p.(prediction).Across)}, err
}

type prediction struct {
	Across float64 `json:"across"`
}

func (p prediction) Text() ([]string, string) { return []string{fmt.Sprintf("at %.2f", p.Across)}, "" }

func (p prediction) Cells() []any { return []any{p.Across} }

func (p prediction) Draw(w io.Writer, img *augment.Image) error {
	lines, _ := p.Text()
	return sheet.WriteCaptioned(w, img, lines)
}

type meanError struct {
	sum, squares float64
	images       int
}

func (m *meanError) Add(p task.Prediction, t task.Truth) error {
	if t.Target == "" {
		return nil
	}
	x, err := strconv.ParseFloat(t.Target, 64)
	miss := math.Abs(p.(prediction).Across - x)
	m.sum, m.squares, m.images = m.sum+miss, m.squares+miss*miss, m.images+1
	return err
}

func (m *meanError) Score() task.Score {
	n := float64(max(1, m.images))
	mean := m.sum / n
	margin := 1.96 * math.Sqrt(max(0, m.squares/n-mean*mean)/n)
	return task.Score{Name: "mean error", Value: mean, Margin: margin, Images: m.images, Text: fmt.Sprintf("mean error: %.3f +- %.3f", mean, margin)}
}
