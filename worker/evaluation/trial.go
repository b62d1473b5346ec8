package evaluation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/disk"
	"pupil/internal/base/stamp"
	"pupil/internal/base/usage"
	"pupil/internal/data/images"
	"pupil/internal/data/partition"
	"pupil/internal/evaluate"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/task/comparison"
	"pupil/internal/task/overlay"
	"pupil/worker/evaluation/report"
)

// Trial measures the answers of one model or two on a user's labelled images, and prints the result.
type Trial struct {
	*inference.Runner
	inference.Choice

	Groups     string   // see dataset.Parts.UseGroups; "": as in the models' training
	Rename     []string // OLD=NEW for each class that the new model calls differently, or has split or merged
	Identities bool     // the models' features are compared, even if both have classifiers
	HTML       string   // file for the result as a page; "": none
	JSON       bool

	// Of a comparison:
	MaxLoss     *float64 // see comparison.Bar
	MinAccuracy float64
	Flags       []string // the names of those that make the new model answer otherwise than it is stored

	renames    partition.Renames     // of the old model's classes
	regrouping []comparison.Renaming // of those that were split or merged
	obstacle   string                // see comparison.Bar
}

// Entrant is a model in a Trial.
type Entrant struct {
	Name  string // as its user calls it
	Model *model.Model

	predictor *model.Predictor // nil: only its features count
	side      *comparison.Side
	byQuick   float64 // the share of the images that a quick student has answered
	byTeacher float64 // likewise a cascade's teacher
	overlaid  bool    // its predictions are drawn over their images
}

// Measured is what Alone prints as JSON.
type Measured struct {
	Model string `json:"model"`
	*comparison.Profile
	LeftOut LeftOut `json:"left_out"`
}

// Alone measures one model on the images that some arguments name.
func (t *Trial) Alone(ctx context.Context, e Entrant, args []string) (err error) {
	if e.predictor, err = t.OpenPredictor(ctx, e.Model, t.Choice); errors.Is(err, model.ErrNoClassifier) {
		return usage.Errorf("%w; or add --train with other labelled images, to measure its features", err)
	} else if err != nil {
		return err
	}
	test, err := t.openTest(ctx, args, &e)
	if err != nil {
		return err
	}
	defer test.Close() // temporary files only
	if err := t.answer(ctx, &e, test); err != nil {
		return err
	}
	r := Measured{e.Name, e.side.Profile(), test.LeftOut}
	if r.Score.Images == 0 {
		return usage.Errorf("%s", r.Score.Text)
	}
	t.noteUnmeasured(e.side.Recalls, len(r.Recalls))
	lines := append(r.Lines(), r.LeftOut.notes()...)
	return t.print(r, strings.Join(lines, "\n"), func() (report.Page, error) {
		var worst []evaluate.Mistake
		for _, m := range e.side.Mistakes() {
			worst = append(worst, evaluate.Mistake{Grade: m.Grade, Name: m.Name})
		}
		headline, details, _ := strings.Cut(lines[0], ";")
		page := report.Page{Title: e.Name, Headline: headline, Lead: details, Findings: lines[1:], Curves: []report.Curve{{Curve: e.side.Curve()}}}
		page.Galleries = []report.Gallery{report.WorstMistakes(worst)}
		return page, t.illustrate(ctx, page.Galleries, test.Set, &e)
	})
}

// noteUnmeasured says so if fewer recalls were measured than are wanted.
func (t *Trial) noteUnmeasured(wanted confidence.Recalls, measured int) {
	if measured < len(wanted) {
		t.Note("the test images cannot measure all of --min-recall " + wanted.String() + "; that takes images with each class, and some without")
	}
}

// answer puts the test images through a model, and gives it its side of the comparison.
func (t *Trial) answer(ctx context.Context, e *Entrant, test *testSet) error {
	if e.predictor == nil {
		return t.identify(ctx, e, test)
	}
	if err := t.FindLargestFace(ctx, e.Model, e.predictor.Classifier.Head, test.Set); err != nil {
		return err
	}
	side, observe := evaluate.Observe(e.predictor)
	s, err := t.Score(ctx, e.predictor, test.Set, model.StreamConfig{}, func(a model.Answer) error {
		_, e.overlaid = a.Prediction.(overlay.Subject)
		a.Given = test.renamed(a.Given)
		return observe(a)
	})
	if err != nil {
		return err
	}
	answered := float64(max(1, s.Answered))
	e.side, test.Broken = side, max(test.Broken, s.Broken)
	e.byQuick, e.byTeacher = float64(s.ByQuick)/answered, float64(s.ByTeacher)/answered
	return nil
}

// identify is answer for a model whose features are compared.
func (t *Trial) identify(ctx context.Context, e *Entrant, test *testSet) error {
	if err := cmp.Or(t.FollowHead(ctx, e.Model), t.FindLargestFace(ctx, e.Model, nil, test.Set)); err != nil {
		return err
	}
	f, broken, err := t.Collect(ctx, e.Model, test.Set)
	if err != nil {
		return err
	}
	all := make([]comparison.Image, len(f.Labels))
	for i, label := range f.Labels {
		all[i] = comparison.Image{Name: f.Names[i], Sum: f.Sums[i], Truth: task.Truth{Class: test.Classes[label], Group: cmp.Or(f.Origin(i).Group, f.Sums[i])}}
	}
	test.Broken = max(test.Broken, broken)
	e.side, err = comparison.Identify(all, model.Unit(f.Values, f.Width), f.Width, t.Threads)
	return err
}

// print writes a result as JSON or as its text, after its page if one is wanted.
func (t *Trial) print(result any, text string, page func() (report.Page, error)) error {
	if t.HTML != "" {
		p, err := page()
		if err == nil {
			err = disk.Write(t.HTML, 0o644, stamp.HTML.Around(p.HTML))
		}
		if err != nil {
			return err
		}
		text += "\n\nwrote the report to " + t.HTML
	}
	if t.JSON {
		return json.NewEncoder(t.Out).Encode(result)
	}
	_, err := fmt.Fprintln(t.Out, text)
	return err
}

// illustrate cuts some galleries to their size and gives them their images. For masks and boxes, these show the label and then each model's prediction.
func (t *Trial) illustrate(ctx context.Context, galleries []report.Gallery, set *images.Set, entrants ...*Entrant) error {
	shown, names := map[string]*evaluate.Mistake{}, map[string]bool{}
	for k, g := range galleries {
		galleries[k].Images = g.Images[:min(len(g.Images), report.GallerySize)]
		for i, m := range galleries[k].Images {
			shown[m.Name], names[m.Name] = &g.Images[i], true
		}
	}
	if set = set.Only(names); entrants[0].overlaid {
		return t.drawOverlays(ctx, shown, set, entrants)
	}
	for item, err := range set.All(ctx) {
		if err != nil {
			return err
		}
		if shown[item.Name].Image, err = decode(ctx, entrants[0].Model, item); err != nil {
			return fmt.Errorf("%s: %w", item.Name, err)
		}
	}
	return nil
}

// drawOverlays is illustrate for masks and boxes.
func (t *Trial) drawOverlays(ctx context.Context, shown map[string]*evaluate.Mistake, set *images.Set, entrants []*Entrant) error {
	c := t.Aside()
	c.Encoded = true
	for i, e := range slices.Backward(entrants) { // The label has the colours of the last model, which is the new one.
		err := e.predictor.Results(ctx, set, c).Each(func(r model.Result) error {
			m, last := shown[r.Name], i == len(entrants)-1
			cells, err := evaluate.Overlays(e.predictor, r, last)
			m.Overlays = slices.Insert(m.Overlays, min(1, len(m.Overlays)), cells...)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
