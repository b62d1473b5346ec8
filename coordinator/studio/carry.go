package studio

import (
	"context"
	"fmt"

	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
	"pupil/internal/zoo/weights"
)

// This file hands what the user has chosen for the student in use on to the next one.

// recallsOf returns those of a training's student for classes, by what these have become. Training 0 has none.
func (s *Studio) recallsOf(ctx context.Context, number int) (confidence.Recalls, error) {
	p := s.project
	if number == 0 || p.located.Load() {
		return nil, nil
	}
	heirs, err := s.heirs(ctx, number)
	if err != nil {
		return nil, err
	}
	_, c, err := openClassifier(ctx, p.training(number, runFolder, wire.StudentFolder))
	if err != nil || c == nil {
		return nil, err
	}
	return heirs.Recalls(c.Recalls()), nil
}

// carryRecalls gives a training's models the recalls of another's student.
func (s *Studio) carryRecalls(ctx context.Context, from, to int) error {
	s.choosing.Lock()
	defer s.choosing.Unlock()
	wanted, err := s.recallsOf(ctx, from)
	if err != nil { // A student that is damaged must not stand in the way of its successor.
		s.config.Logger.Warn("read the recall of a student", "number", from, "err", err)
	}
	if len(wanted) == 0 {
		return nil
	}
	return s.giveRecalls(ctx, to, wanted)
}

// carryModel delivers the kind of model that the user has chosen for the student that a training goes on from. If there is none, the training gets a warning.
func (s *Studio) carryModel(ctx context.Context, number int, w request) error {
	p := s.project
	chosen, _ := p.modelInUse(w.From)
	if now, _ := p.modelInUse(number); now == chosen || !isThere(p.training(w.From, runFolder, wire.BestFolder, weights.ConfigFile)) {
		return nil
	}
	err := s.switchModel(ctx, number, chosen)
	if now, _ := p.modelInUse(number); now == chosen || ctx.Err() != nil {
		return err
	}
	s.config.Logger.Info("deliver the chosen model", "model", chosen, "err", err)
	w.Made.Warnings = append(w.Made.Warnings, fmt.Sprintf("you had chosen the model %q for student %d, and this training cannot deliver one", chosen, w.From))
	return writeJSON(p.training(number, requestFile), w)
}

// carry gives a student that has just been trained all that was chosen for the one in use.
func (s *Studio) carry(ctx context.Context, number int, w request) error {
	shown, err := s.project.shown()
	if err == nil {
		err = s.carryRecalls(ctx, shown, number)
	}
	if err != nil {
		return err
	}
	return s.carryModel(ctx, number, w)
}
