package exporter

import (
	"fmt"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/comparison"
	"pupil/worker/export"
)

// This file holds an exported file to the model's recalls. Their thresholds were set by the model's own scores, which rounding or another shape moves.

// Recall is what a file and its model reach on the same images, for a class with a wanted recall.
type Recall struct {
	File  comparison.Reached `json:"file"`
	Model comparison.Reached `json:"model"`
}

// kept reports whether the file does about as well as its model. It may use up a quarter of the misses that the recall allows, or one example that lay just
// above the threshold, and may raise the false alarms by five points or by a tenth.
func (r Recall) kept() bool {
	examples := float64(r.File.Count)
	lost, alarms := (r.Model.Recall-r.File.Recall)*examples, *r.Model.FalseAlarms
	return lost < max(1, (1-r.File.Wanted)*examples/4)+0.5 && *r.File.FalseAlarms <= alarms+max(0.05, alarms/10)
}

// recallsOf returns those of a file, by the names of its classes.
func recallsOf(c *export.Config) confidence.Recalls { return c.Confidence.Unmeasured().MinRecall }

// roundsOtherwise reports whether only one of a file and its model computes in integers, or the file has others.
func (e *Exporter) roundsOtherwise(m *model.Model) bool {
	return e.ending != safetensors && (e.Precision == string(export.Int8) || e.integer() != (m.State.Ranges != nil))
}

// checkRecalls refuses a file that does not keep the model's recalls. One that rounds otherwise than its model must have shown that it does.
func (e *Exporter) checkRecalls(m *model.Model, c *export.Config, measured []Recall) error {
	instead := "export it in float32"
	switch {
	case m.State.Ranges != nil:
		instead = "export it in integers, as it was trained"
	case c.Precision == export.Float32:
		instead = "choose a --shape with the proportions of your images"
	}
	wanted := recallsOf(c)
	for _, name := range wanted.Names() {
		switch i := slices.IndexFunc(measured, func(r Recall) bool { return r.File.Class == name }); {
		case i < 0 && e.roundsOtherwise(m):
			return usage.Errorf("the recall of %s must be measured again in %s, on at least %d new examples of it and some other images; give those with --images, "+
				"or %s, or pass --min-recall %s", plain.Text(name), e.Precision, confidence.Least(wanted[name], false), instead, confidence.NoRecalls)
		case i >= 0 && !measured[i].kept():
			return fmt.Errorf("the file would not keep the model's recall in %s: %s; %s", e.Precision, measured[i].text(e.task), instead)
		}
	}
	return nil
}

func (r Recall) text(t task.Task) string {
	return fmt.Sprintf("%s; the model has %.1f%% and %s", r.File.Text(t.Name()), 100*r.Model.Recall, r.Model.Alarms(t.Name()))
}

// compareRecalls measures the recalls in the file's answers and in the model's own, for the classes that have enough examples and other images.
// float is the pass in float32.
func (t *trial) compareRecalls(file, float pass) (all []Recall, err error) {
	if len(recallsOf(t.config)) == 0 || file.scoring.Scored == 0 {
		return nil, nil
	}
	own, err := t.ownAnswers(float)
	if err != nil {
		return nil, err
	}
	var sides [2][]comparison.Reached
	for i, answers := range [][]model.Answer{file.answers, own} {
		if sides[i], err = t.reached(answers); err != nil {
			return nil, err
		}
	}
	for i, r := range sides[0] {
		if r.FalseAlarms != nil && r.Count >= confidence.Least(r.Wanted, false) {
			all = append(all, Recall{File: r, Model: sides[1][i]})
		}
	}
	return all, nil
}

// ownAnswers are those that pupil predict gives for the sample.
func (t *trial) ownAnswers(float pass) ([]model.Answer, error) {
	if p, err := t.predicted(); p.answers != nil || err != nil {
		return p.answers, err
	} else if t.model.State.Ranges == nil {
		return float.answers, nil
	}
	own := *t.config
	own.Precision, own.Detector, own.NoneClass = export.Integer, nil, false
	var err error
	if own.Quantized, err = export.Quantize(t.model.Network, t.model.State, own, nil); err != nil {
		return nil, err
	}
	p, err := t.compute(own)
	return p.answers, err
}

// reached returns what the answers for the images that count reach, under the file's names for the classes.
func (t *trial) reached(answers []model.Answer) ([]comparison.Reached, error) {
	side, add := evaluate.Observe(new(*t.predictor))
	names := t.config.Classes()[:len(t.sample.names)]
	side.Recalls = (&confidence.Record{MinRecall: recallsOf(t.config)}).Renamed(names, t.sample.names).MinRecall
	for _, a := range answers {
		if a.Truth == (task.Truth{}) {
			continue
		} else if err := add(a); err != nil {
			return nil, err
		}
	}
	all := side.Profile().Recalls
	for i := range all {
		all[i].Class = names[slices.Index(t.sample.names, all[i].Class)]
	}
	return all, nil
}
