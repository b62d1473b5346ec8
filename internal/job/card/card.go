// Package card writes a model's README.md, in the format of the Hugging Face hub. A card is meant to be published, so it names no image, file, path,
// site, group or person.
//
// A card is made from the model's files as they are now, and from the Facts that its run and its commands have left beside them. So whoever changes a
// model calls Write or Refresh afterwards. Neither replaces a README.md that the user has written or edited.
package card

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"pupil/internal/base/stamp"
	"pupil/internal/job/learned"
	"pupil/internal/model"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// File is the card in a model's folder.
const File = origin.CardFile

// Kept tells the user that a model has changed, and its card has not.
const Kept = "the model's " + File + " is your own, so it stays as it is and may be out of date; pupil inspect MODEL --card prints the new card"

// Summary is what a program that uses a model is told about it.
type Summary struct {
	ID       string         `json:"model_id"` // see model.Model.ID
	Origin   origin.Sources `json:"origin"`
	Licences []string       `json:"licences"` // of that origin
}

// Summarise returns the summary of a model with a classifier, which may be nil.
func Summarise(ctx context.Context, m *model.Model, c *model.Classifier) (Summary, error) {
	sources, err := learned.OriginOf(ctx, m)
	return Summary{m.ID(c), sources, sources.Licences()}, err
}

// Card describes a model as its folder delivers it.
type Card struct {
	Summary

	model      *model.Model
	classifier *model.Classifier // nil: the model gives only features
	facts      Facts
}

// Of returns the card of a model that has just been opened by its name.
func Of(ctx context.Context, m *model.Model) (c *Card, err error) {
	c = &Card{model: m}
	if c.classifier, err = classifierOf(ctx, m); err != nil {
		return nil, err
	}
	if c.Summary, err = Summarise(ctx, m, c.classifier); err != nil || !m.Source().OwnsFolder(ctx) {
		return c, err
	}
	c.facts, err = Read(ctx, m.Folder)
	return c, err
}

// classifierOf returns the classifier that answers unless the user chooses another, or nil.
func classifierOf(ctx context.Context, m *model.Model) (*model.Classifier, error) {
	if err := m.FollowHead(ctx); err != nil {
		return nil, err
	}
	h, err := model.LoadHead(ctx, m.Folder, model.HeadFile, m)
	if err := failure(ctx, err); err != nil {
		return nil, err
	}
	p, err := m.OpenPredictor(ctx, h)
	if errors.Is(err, model.ErrNoClassifier) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	_ = p.Classifier.UseRecalls(nil) // The card says if they cannot hold.
	return p.Classifier, nil
}

// Write stores the facts of the model in a folder, and is otherwise Refresh.
func Write(ctx context.Context, folder storage.Bucket, f Facts) (kept bool, err error) {
	if err := f.write(ctx, folder); err != nil {
		return false, err
	}
	return Refresh(ctx, folder)
}

// Refresh writes the card of the model in a folder. It reports whether it has kept the user's own instead. A folder without a usable model gets none.
func Refresh(ctx context.Context, folder storage.Bucket) (kept bool, err error) {
	switch present, err := storage.ReadAll(ctx, folder, File, maxBytes); {
	case failure(ctx, err) != nil:
		return false, failure(ctx, err)
	case !errors.Is(err, storage.ErrNotFound) && !stamp.Intact(present):
		return true, nil
	}
	c, err := inFolder(ctx, folder)
	if err != nil {
		return false, failure(ctx, err)
	}
	text, err := c.Markdown()
	if err != nil {
		return false, err
	}
	return false, cmp.Or(c.keepRecovered(ctx), storage.WriteAll(ctx, folder, File, text))
}

func inFolder(ctx context.Context, folder storage.Bucket) (*Card, error) {
	locate := func(ctx context.Context, _ string, _ weights.Options) (*weights.Model, error) {
		return weights.InFolder(ctx, folder, func(inner string) (storage.Bucket, error) { return storage.Prefix(folder, inner), nil })
	}
	m, err := model.Read(ctx, locate, folder.URL(), weights.Options{})
	if err != nil {
		return nil, err
	}
	return Of(ctx, m)
}

// keepRecovered stores the origin of a student of an earlier release, so that it no longer depends on its run.
func (c *Card) keepRecovered(ctx context.Context) error {
	m := c.model
	if !slices.Contains(m.Origin, origin.Unrecorded) || slices.Equal(m.Origin, c.Origin) {
		return nil
	}
	return c.Origin.Write(ctx, m.Folder, m.Source().File)
}
