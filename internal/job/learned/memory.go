package learned

import (
	"context"
	"errors"
	"sync"

	"pupil/internal/model"
)

// MemoryOf returns what the model and a head, which may be nil, have learned. rule gives the images to measure their groups; "": as in training.
func MemoryOf(ctx context.Context, m *model.Model, h *model.Head, rule string) (*model.Memory, error) {
	memory := &model.Memory{}
	memory.AddHead(h)
	groups, err := GroupsOf(ctx, m, h)
	if err == nil {
		_, err = groups.Remember(ctx, memory, rule)
	}
	if err != nil {
		return nil, err
	}
	return memory, Remember(ctx, memory, m)
}

// Grouped returns a function for argument.Options.Trained. It looks for the rule only once.
func Grouped(ctx context.Context, m *model.Model, h *model.Head) func() string {
	return sync.OnceValue(func() string {
		groups, _ := GroupsOf(ctx, m, h) // MemoryOf reports what is wrong.
		return groups.Rule()
	})
}

// Remember adds the images that a model has learned.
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
