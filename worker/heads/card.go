package heads

import (
	"context"

	"pupil/internal/base/subset"
	"pupil/internal/job/card"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/teach/dryrun"
	"pupil/storage"
)

// This file keeps a model's card true. Weights that only lie among other files have no card.

// describe writes the card of the folder that a new head has gone into, which is the model's own or has a copy of it.
func (f *fitting) describe(ctx context.Context, m *model.Model, folder storage.Bucket, fitted *Fitted) error {
	var facts card.Facts
	measured, err := fitted.measurement(m)
	if err == nil && m.Config.Provenance != nil {
		facts, err = card.Read(ctx, m.Folder)
	}
	if err != nil {
		return err
	}
	facts.SetHead(fitted.Head, f.Command, measured)
	kept, err := card.Write(ctx, folder, facts)
	noteKept(f.runner, kept)
	return err
}

// measurement returns the head's figures on a model.
func (f *Fitted) measurement(m *model.Model) (measured card.Measurement, err error) {
	switch held := len(f.Held.Labels); {
	case f.Guesses != nil && f.Score.Images > 0:
		measured = card.OfGuesses(subset.Pick(f.Names, f.Held.Labels), f.Guesses, f.Head.Classes, f.Score.Effect)
	case f.Score.Images > 0:
		scorer, err := f.validate(subset.All(held))
		if err != nil {
			return measured, err
		}
		measured = card.OfScore(scorer.Score(), card.PartsOf(scorer, held), f.Head.Classes)
	}
	if measured.Images > 0 && f.From != HeldFromRun {
		measured.Notes = []string{card.Relearned}
	}
	cost, err := dryrun.CostOf(m)
	if err == nil {
		measured.Milliseconds = cost.Milliseconds
	}
	return measured, err
}

// refresh writes the card of a model whose calibration has changed.
func refresh(ctx context.Context, r *inference.Runner, m *model.Model) error {
	if !hasCard(ctx, m) {
		return nil
	}
	kept, err := card.Refresh(ctx, m.Folder)
	noteKept(r, kept)
	return err
}

func hasCard(ctx context.Context, m *model.Model) bool {
	return m.Source() != nil && m.Source().OwnsFolder(ctx)
}

func noteKept(r *inference.Runner, kept bool) {
	if kept {
		r.Note(card.Kept)
	}
}
