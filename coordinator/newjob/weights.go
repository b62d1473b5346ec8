package newjob

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"pupil/coordinator/recipe"
	"pupil/storage"
	"pupil/storage/pretrained"
	"pupil/storage/weights"
)

// open finds out what a trained network is that a flag names; nil: it names none.
func (m *maker) open(ctx context.Context, flag, address string) (*recipe.Model, error) {
	if address == "" {
		return nil, nil
	}
	bar := m.Progress("fetching the weights", "kB")
	found, err := weights.Open(ctx, address, weights.Options{Progress: func(done, total int64) { bar.Set(int(done/1000), int(total/1000)) }})
	bar.Close()
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return nil, usage{fmt.Errorf("%s: there are no weights in %s; give a file, a folder, or one of the names %s", flag, address,
			strings.Join(pretrained.Names(), ", "))}
	case errors.Is(err, weights.ErrFormat), errors.Is(err, weights.ErrUnknown):
		return nil, usage{fmt.Errorf("%s: %w", flag, err)}
	case err != nil:
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	for _, note := range found.Notes {
		m.Notice(flag + ": " + note)
	}
	c := found.Config
	model := &recipe.Model{
		Location: address, Architecture: c.Architecture, Width: c.Width, Size: c.Size, Channels: c.Channels, Classes: c.Classes, Outputs: c.Outputs,
	}
	for _, t := range found.Tensors {
		if strings.HasSuffix(t.Name, ".running_var") && len(t.Shape) == 1 { // no norm is wider than the last one
			model.Features = max(model.Features, t.Shape[0])
		}
	}
	if c.Normalize != nil {
		model.Mean, model.Std = c.Normalize.Mean, c.Normalize.Std
	}
	if !weights.Name(address) && !strings.Contains(address, "://") { // the job file lies elsewhere
		if model.Location, err = filepath.Abs(address); err != nil {
			return nil, err
		}
	}
	return model, nil
}
