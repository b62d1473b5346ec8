package learned

import (
	"context"
	"errors"

	"pupil/internal/model"
)

// MemoryOf returns what the model and a head, which may be nil, have learned.
func MemoryOf(ctx context.Context, m *model.Model, h *model.Head) (*model.Memory, error) {
	memory := &model.Memory{}
	memory.AddHead(h)
	return memory, Remember(ctx, memory, m)
}

// Remember adds what a model has learned.
func Remember(ctx context.Context, y *model.Memory, m *model.Model) error {
	t, err := TrainingOf(ctx, m)
	if errors.Is(err, ErrNoTraining) {
		y.Incomplete = y.Incomplete || m.Config.Provenance != nil
		return nil
	} else if err != nil {
		return err
	}
	copies, err := Copies(ctx, m.Folder)
	y.Incomplete = y.Incomplete || t.Incomplete
	y.Add(t.Images, copies)
	return err
}
