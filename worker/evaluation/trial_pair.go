package evaluation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/system"
	"pupil/internal/base/usage"
	"pupil/internal/evaluate"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/task/comparison"
	"pupil/internal/teach/dryrun"
	"pupil/worker/evaluation/report"
)

// This file compares a new model with an old one.

// Compared is the result, which Compare prints as JSON.
type Compared struct {
	Old Cost `json:"old"`
	New Cost `json:"new"`
	*comparison.Table
	Identities bool     `json:"identities,omitempty"` // each image was given the class of its nearest neighbour
	Changes    []Change `json:"changes"`              // the largest first
	LeftOut    LeftOut  `json:"left_out"`
	Advice     string   `json:"advice"` // which to ship
}

// Cost is what a model takes to answer.
type Cost struct {
	Model        string  `json:"model"`
	Milliseconds float64 `json:"milliseconds"` // for one image on one core, without decoding; of a cascade, the mean on the test images
	Megabytes    float64 `json:"megabytes"`    // of its weights
}

// Change is an image that the models answer differently.
type Change struct {
	Name  string  `json:"name"`
	Label string  `json:"label,omitempty"`
	Old   string  `json:"old"`
	New   string  `json:"new"`
	Gain  float64 `json:"gain"` // see comparison.Change
}

// Compare measures two models on the images that some arguments name, and says which to ship.
func (t *Trial) Compare(ctx context.Context, old, updated Entrant, args []string) (*Compared, error) {
	if err := t.openPair(ctx, &old, &updated); err != nil {
		return nil, err
	}
	test, err := t.openTest(ctx, args, &old, &updated)
	if err != nil {
		return nil, err
	}
	defer test.Close() // temporary files only
	if err := t.checkClasses(&old, &updated, test); err != nil {
		return nil, err
	}
	for _, e := range []*Entrant{&old, &updated} {
		if err := t.answer(ctx, e, test); err != nil {
			return nil, fmt.Errorf("%s: %w", e.Name, err)
		}
	}
	if err := comparison.Regroup(old.side, updated.side, t.regrouping); err != nil {
		return nil, usage.Errorf("%w; measure each model alone with --test", err)
	}
	r := &Compared{Table: comparison.Of(old.side, updated.side), Identities: updated.predictor == nil, Changes: []Change{}, LeftOut: test.LeftOut}
	if r.Table == nil && r.Identities {
		return nil, usage.Errorf("no class of the test images has two different ones in different groups, so none can be identified; give more of each to --test")
	} else if r.Table == nil {
		return nil, usage.Errorf("the labels of the test images measure nothing that the models know; give others to --test")
	} else if t.MinAccuracy > 0 && r.OfErrors() {
		return nil, usage.Errorf("--min-accuracy is a share, but these models are judged by their %s; leave it out", r.Measure)
	}
	if r.Old, r.New, err = costs(&old, &updated); err != nil {
		return nil, err
	}
	for _, c := range comparison.Changes(old.side, updated.side) {
		r.Changes = append(r.Changes, Change{c.Name, c.New.Label, c.Old.Answer, c.New.Answer, c.Gain()})
	}
	r.Decide(t.bar(r))
	if r.Advice = r.Advise(old.Name, updated.Name); r.Decision == comparison.Ship && len(t.Flags) > 0 {
		r.Advice += " That holds only with the same --" + strings.Join(t.Flags, " and --") + "."
	}
	return r, t.print(r, r.text(), func() (report.Page, error) {
		page := r.page()
		page.Curves = []report.Curve{{Name: "old", Curve: old.side.Curve()}, {Name: "new", Curve: updated.side.Curve()}}
		return page, t.illustrate(ctx, page.Galleries, test.Set, &old, &updated)
	})
}

// openPair gives the models their predictors, with the new one's names for the classes. They get none if their features are to be compared.
func (t *Trial) openPair(ctx context.Context, old, updated *Entrant) (err error) {
	var without []string // The models that have no classifier.
	for _, e := range []*Entrant{old, updated} {
		if t.Identities {
			break
		}
		if e.predictor, err = t.OpenStored(ctx, e.Model, t.Choice); errors.Is(err, model.ErrNoClassifier) {
			without = append(without, e.Name)
		} else if err != nil {
			return fmt.Errorf("%s: %w", e.Name, err)
		}
	}
	if len(without) > 0 {
		t.Note(without[0] + " has no classifier, so the two are compared by their features")
	}
	if len(without) == 1 {
		t.obstacle = "only one of the two has a classifier; if you use only their features, pass --identities"
	}
	if t.Identities || len(without) > 0 {
		old.predictor, updated.predictor = nil, nil
		return usage.Mark(cmp.Or(t.Choice.Adjust(nil), old.Model.CheckFeatures(), updated.Model.CheckFeatures()))
	}
	if was, is := old.predictor.Task().Name(), updated.predictor.Task().Name(); was != is {
		return usage.Errorf("the task of %s is %s, but that of %s is %s; only models for the same task can be compared", updated.Name, is, old.Name, was)
	}
	if err := t.matchClasses(ctx, old, updated); err != nil {
		return err
	}
	return t.adjust(old, updated)
}

// adjust gives each classifier the operating point that it would be delivered with, or else that of the flags.
func (t *Trial) adjust(old, updated *Entrant) error {
	was, is := old.predictor.Classifier, updated.predictor.Classifier
	before, after := inference.Choice{MinRecall: confidence.Recalls{}}, t.Choice
	for class, recall := range was.Recalls() {
		before.MinRecall[cmp.Or(t.renames[class], class)] = recall
	}
	if t.MinRecall != nil {
		before.MinRecall = t.MinRecall.Of(was.Classes)
		if t.MinRecall.String() != is.Recalls().String() {
			t.obstacle = fmt.Sprintf("export and serve would deliver it without this --min-recall; store that with pupil calibrate %s IMAGES --min-recall %s",
				system.Quote(updated.Name), plain.Text(system.Quote(cmp.Or(t.MinRecall.String(), confidence.NoRecalls))))
		}
	}
	if was.Cascade() != nil {
		if before.TeacherShare = t.TeacherShare; is.Cascade() == nil {
			after.TeacherShare = nil
		}
	}
	if err := before.Adjust(was); err != nil {
		return fmt.Errorf("%s: %w", old.Name, err)
	}
	if err := after.Adjust(is); err != nil {
		return fmt.Errorf("%s: %w", updated.Name, err)
	}
	return nil
}

// costs times the models in turn, twice, so that a busy moment does not count against one of them.
func costs(old, updated *Entrant) (was, is Cost, err error) {
	var best [2]Cost
	for round := range 4 {
		c, err := []*Entrant{old, updated}[round%2].cost()
		if err != nil {
			return was, is, err
		} else if round < 2 || c.Milliseconds < best[round%2].Milliseconds {
			best[round%2] = c
		}
	}
	if best[0].Megabytes == best[1].Megabytes && reflect.DeepEqual(old.work(), updated.work()) { // Any difference is noise.
		best[0].Milliseconds = min(best[0].Milliseconds, best[1].Milliseconds)
		best[1].Milliseconds = best[0].Milliseconds
	}
	return best[0], best[1], nil
}

// work lists what the time of a model depends on.
func (e *Entrant) work() []any {
	c := e.Model.Config
	return []any{c.Config, c.Resize, c.Aspect, e.Model.Quantized(), e.Model.Rough(), e.Model.State.Ranges == nil, e.byQuick, e.byTeacher}
}

func (e *Entrant) cost() (Cost, error) {
	own, err := dryrun.CostOf(e.Model)
	if err != nil {
		return Cost{}, fmt.Errorf("time %s: %w", e.Name, err)
	}
	c := Cost{e.Name, own.Milliseconds, own.Megabytes}
	if e.predictor != nil && e.predictor.Classifier.Quick() != nil {
		first, err := dryrun.CostOfQuick(e.Model)
		if err != nil {
			return c, fmt.Errorf("time the quick student of %s: %w", e.Name, err)
		}
		c.Milliseconds = first + (1-e.byQuick)*own.Milliseconds
	}
	if e.predictor == nil || e.predictor.Classifier.Cascade() == nil {
		return c, nil
	}
	teacher, err := dryrun.CostOf(e.predictor.Classifier.Cascade().Teacher.Model)
	if err != nil {
		return c, fmt.Errorf("time the teacher of %s: %w", e.Name, err)
	}
	return Cost{e.Name, c.Milliseconds + e.byTeacher*teacher.Milliseconds, c.Megabytes + teacher.Megabytes}, nil
}

// bar is what the new model must clear, given the costs of both.
func (t *Trial) bar(r *Compared) comparison.Bar {
	const much = 1.5 // times
	time, size := r.New.Milliseconds/r.Old.Milliseconds, r.New.Megabytes/r.Old.Megabytes
	cheaper, dearer := min(time, size) < 1/much, max(time, size) > much
	return comparison.Bar{
		MaxLoss: t.MaxLoss, MinScore: t.MinAccuracy, Cheaper: cheaper && !dearer, Dearer: dearer && !cheaper, Intended: t.intended(), Obstacle: t.obstacle,
	}
}

// heading says what the table is about.
func (r *Compared) heading() string {
	text := fmt.Sprintf("%s (new) against %s (old), on %s that neither has learned", r.New.Model, r.Old.Model, r.Basis("image"))
	if r.Identities {
		text += ", each identified by its nearest neighbour"
	}
	return text
}

// lines are those of the table, and the costs.
func (r *Compared) lines() []comparison.Line {
	line := func(name, unit string, old, updated float64) comparison.Line {
		return comparison.Line{Name: name, Old: fmt.Sprintf("%.1f %s", old, unit), New: fmt.Sprintf("%.1f %s", updated, unit)}
	}
	return append(r.Lines(), line("(time per image)", "ms", r.Old.Milliseconds, r.New.Milliseconds), line("(size)", "MB", r.Old.Megabytes, r.New.Megabytes))
}

func (r *Compared) text() string {
	return r.heading() + ":\n" + comparison.Align(r.lines()) + strings.Join(slices.Concat(r.LeftOut.notes(), r.Findings("model"), []string{r.Advice}), "\n")
}

// page has all but the curves, and galleries without their images.
func (r *Compared) page() report.Page {
	findings := r.Findings("model")
	last := len(findings) - 1
	p := report.Page{Title: r.heading(), Headline: strings.TrimSuffix(r.Advice, "."), Lead: findings[last], Table: r.lines(), Findings: append(r.LeftOut.notes(), findings[:last]...)}
	p.Galleries = []report.Gallery{{Title: "Worse than before"}, {Title: "Wrong in another way"}, {Title: "Better than before"}}
	for _, c := range r.Changes {
		g := &p.Galleries[1+cmp.Compare(c.Gain, 0)]
		g.Images = append(g.Images, evaluate.Mistake{Name: c.Name, Label: c.Label, Answer: c.Old + " → " + c.New})
	}
	for i, g := range p.Galleries {
		if p.Galleries[i].About = plural.Count(len(g.Images), "image") + ", with the old and the new answer."; len(g.Images) > report.GallerySize {
			p.Galleries[i].About += fmt.Sprintf(" These are the %d largest changes, and --json lists all.", report.GallerySize)
		}
	}
	return p
}
