package inference

import (
	"context"
	"errors"

	"pupil/internal/base/usage"
	"pupil/internal/learn/cascade"
	"pupil/internal/learn/confidence"
	"pupil/internal/model"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
	"pupil/storage"
)

// Values of Choice.Head that name no file.
const (
	OwnHead = "own"  // the network's own classifier
	NoHead  = "none" // no classifier, for the commands that can do without one
)

// Choice says which classifier a predictor has.
type Choice struct {
	Head  string      // a file, a URL or OwnHead; "": the head next to the model, or else the network's own classifier
	Words model.Words // replace the head if they have classes

	TeacherShare *float64 // moves a cascade's threshold; see model.Cascade.SetShare
	Prior        string   // see model.Classifier.UsePrior; "": the classifier's own

	MinRecall confidence.Recalls // see model.Classifier.UseRecalls; nil: the classifier's default
	Int8      bool               // see model.Adjustment
}

// Overrule is model.Adjustment.Overrule.
func (c *Choice) Overrule(threshold *float64, t task.Task) error {
	a := c.adjustment()
	err := a.Overrule(threshold, t)
	c.MinRecall = a.MinRecall
	return err
}

// Adjust applies the Prior, the TeacherShare and the recalls to a classifier, which may be nil.
func (c Choice) Adjust(classifier *model.Classifier) error { return c.adjustment().Apply(classifier) }

func (c Choice) adjustment() model.Adjustment {
	return model.Adjustment{Prior: c.Prior, TeacherShare: c.TeacherShare, MinRecall: c.MinRecall, Int8: c.Int8}
}

// Check refuses a classifier for a model that has no features to classify.
func (c Choice) Check(m *model.Model) error {
	if err := NeedsFeatures(m, "head", c.Head != "" && c.Head != OwnHead); err != nil {
		return err
	}
	return NeedsFeatures(m, "classes", c.Words.Classes != nil && !tasks.Traits(m.Config.Task).Detected)
}

// NeedsFeatures refuses a flag that was given, if the model does not describe an image by one vector.
func NeedsFeatures(m *model.Model, flag string, given bool) error {
	if given && m.CheckFeatures() != nil {
		return model.Inapplicable(flag, m.Config.Task)
	}
	return nil
}

// OpenPredictor opens the chosen classifier, with its calibration, its novelty detector, its cascade and its operating point.
func (c Console) OpenPredictor(ctx context.Context, m *model.Model, choice Choice) (*model.Predictor, error) {
	p, err := c.OpenStored(ctx, m, choice)
	if err != nil {
		return nil, err
	}
	return p, c.Adjust(p, choice)
}

// Adjust applies a choice to a predictor from OpenStored, and says what its recalls cost.
func (c Console) Adjust(p *model.Predictor, choice Choice) error {
	err := choice.Adjust(p.Classifier)
	for _, point := range p.Classifier.Points() {
		c.Say(point.Text())
	}
	return err
}

// OpenStored is OpenPredictor without what Adjust does.
func (c Console) OpenStored(ctx context.Context, m *model.Model, choice Choice) (*model.Predictor, error) {
	p, err := c.openClassifier(ctx, m, choice)
	if err != nil {
		return nil, err
	}
	if !p.Classifier.Own() && HoldsCascade(ctx, m) {
		c.Note("the cascade's teacher is not used, since another classifier replaces the student's own; use --head " + OwnHead + " for the cascade")
	}
	return p, nil
}

// HoldsCascade reports whether a model's folder is that of a cascade, without reading its teacher.
func HoldsCascade(ctx context.Context, m *model.Model) bool {
	if m.Folder == nil {
		return false
	}
	_, err := storage.ReadAll(ctx, m.Folder, cascade.File, 1<<20)
	return err == nil
}

func (c Console) openClassifier(ctx context.Context, m *model.Model, choice Choice) (_ *model.Predictor, err error) {
	b, key := m.Folder, model.HeadFile
	switch {
	case choice.Words.Classes != nil:
		return c.describe(ctx, m, choice.Words)
	case choice.Head == OwnHead:
		return m.OpenPredictor(ctx, nil)
	case choice.Head != "":
		if b, key, err = OpenObject(ctx, choice.Head); err != nil {
			return nil, err
		}
	}
	notes := len(m.Notes)
	h, err := model.LoadHead(ctx, b, key, m)
	c.Note(m.Notes[notes:]...)
	switch missing := errors.Is(err, storage.ErrNotFound); {
	case missing && choice.Head == "":
		return m.OpenPredictor(ctx, nil)
	case missing || errors.Is(err, model.ErrHead):
		return nil, usage.Mark(err)
	case err != nil:
		return nil, err
	}
	return m.OpenPredictor(ctx, h)
}

// describe embeds the names of classes, and shows its progress.
func (c Console) describe(ctx context.Context, m *model.Model, w model.Words) (*model.Predictor, error) {
	meter := c.Meter("reading the names", "classes")
	w.Progress = func(done int) { meter.Set(done, len(w.Classes)) }
	classifier, notes, err := m.Describe(ctx, w)
	meter.Close()
	c.Note(notes...)
	if errors.Is(err, model.ErrWords) {
		return nil, usage.Errorf("--classes: %w", err)
	}
	return &model.Predictor{Model: m, Classifier: classifier}, err
}
