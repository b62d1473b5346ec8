package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/number"
	"pupil/internal/task/tags"
	"pupil/internal/task/tasks"
	"pupil/worker/export"
)

// describeTask replaces the classes of a summary, for another task.
func (s *exported) describeTask(t task.Task, c export.Config) {
	if t != tasks.Default {
		s.Task, s.Classes = t.Name(), nil
	}
	if _, dense := t.(task.Dense); dense {
		s.describeMap(c)
	}
	if s.Task == target.Tags {
		s.Tags, s.Thresholds = c.Classes(), tags.Thresholds(c.Classes(), c.Calibration)
	}
}

func (s *exported) printTask(w io.Writer) {
	switch s.Task {
	case target.Tags:
		pairs := make([]string, len(s.Tags))
		for k, tag := range s.Tags {
			pairs[k] = fmt.Sprintf("%s %g", plain.Text(tag), s.Thresholds[k])
		}
		fmt.Fprintln(w, "a tag applies if its score reaches its threshold:", plain.Short(strings.Join(pairs, ", ")))
	case target.Masks, target.Boxes:
		s.printMap(w)
	case target.Number:
		fmt.Fprintln(w, "it gives a value, and a range that holds for 90% of new images")
	}
}

// name is that of the measure.
func (s *quality) name() string {
	if s.Score != nil {
		return s.Score.Name
	}
	return "accuracy"
}

// score measures a file whose task is not classes, and compares it with the same in float32.
func (s *quality) score(t task.Task, c task.Calibration, p pixels, exact, written computed) error {
	after, score, err := p.predict(t, c, written)
	if err != nil {
		return err
	}
	if s.Score = score; score != nil {
		s.Measured, s.HeldOut = score.Images, p.heldOut
	}
	short := s.Shorter
	if short == nil {
		return nil
	}
	var before []task.Prediction
	if before, short.Float32, err = p.predict(t, c, exact); err != nil {
		return err
	}
	short.agree(before, after)
	if score != nil {
		short.text += fmt.Sprintf("; with %s: %s", export.Float32, short.Float32.Figure)
	}
	return nil
}

// predict returns the predictions for a file's logits, and their score if any image has a target.
func (p pixels) predict(t task.Task, c task.Calibration, r computed) (predictions []task.Prediction, _ *task.Score, err error) {
	scorer := t.NewScorer()
	for i, logits := range r.outputs {
		predictions = append(predictions, t.Predict(task.Outputs{Names: p.names, Logits: vector.Convert[float64](logits), Calibration: c}, task.Options{Top: 1}))
		if i < len(p.targets) {
			if err := scorer.Add(predictions[i], task.Truth{Target: p.targets[i]}); err != nil {
				return nil, nil, err
			}
		}
	}
	return predictions, brief(scorer), nil
}

// brief is a score without its details; nil: no image was scored.
func brief(scorer task.Scorer) *task.Score {
	score := scorer.Score()
	if score.Images == 0 {
		return nil
	}
	score.Figure = cmp.Or(score.Figure, score.Text)
	score.Notes, score.Details = nil, nil // they depend on the calibration, which these images may have set
	return &score
}

// agree measures how far the predictions with shorter numbers are from those in float32.
func (s *shortened) agree(before, after []task.Prediction) {
	same, n, estimates := 0, float64(len(before)), false
	for i, was := range before {
		switch was := was.(type) {
		case tags.Prediction:
			if slices.Equal(slices.Sorted(slices.Values(was.Tags)), slices.Sorted(slices.Values(after[i].(tags.Prediction).Tags))) {
				same++
			}
		case number.Prediction:
			s.Difference, estimates = s.Difference+math.Abs(was.Value-after[i].(number.Prediction).Value)/n, true
		}
	}
	s.Same = float64(same) / n
	kind := imageCount(s.Pictures, s.HeldOut)
	s.text = fmt.Sprintf("the same tags with %s and %s: %.1f%% (of %s)", export.Float32, s.Precision, 100*s.Same, kind)
	if estimates {
		s.text = fmt.Sprintf("the values with %s and %s differ by %.2g on average (of %s)", export.Float32, s.Precision, s.Difference, kind)
	}
}
