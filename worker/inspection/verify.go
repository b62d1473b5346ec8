package inspection

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/usage"
	"pupil/internal/job/wire"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// Verify checks a run or a student's folder. If the files disagree, it returns its findings together with the error.
func Verify(ctx context.Context, c inference.Console, from string) (*Verified, error) {
	folder, err := c.OpenFolder(ctx, from)
	if err != nil {
		return nil, err
	}
	var run storage.Bucket
	_, err = storage.ReadAll(ctx, folder, wire.RecordName, 16<<20)
	switch {
	case err == nil:
		run, folder = folder, storage.Prefix(folder, wire.StudentFolder)
	case !errors.Is(err, storage.ErrNotFound):
		return nil, err
	}
	if run == nil && model.Foreign(ctx, folder) {
		return verifyForeign(ctx, c, from)
	}
	v, err := VerifyFolder(ctx, folder, run)
	switch {
	case errors.Is(err, storage.ErrNotFound) && run != nil:
		return nil, fmt.Errorf("%s has no complete student: its training has not finished, or a file is missing (%w)", from, err)
	case errors.Is(err, storage.ErrNotFound):
		return nil, usage.Errorf("%s is neither a run nor a student's folder: %w", from, err)
	case errors.Is(err, ErrAltered) && run == nil:
		return v, fmt.Errorf("%s: %w; copy all its files again from the original run", from, err)
	case err != nil:
		return v, fmt.Errorf("%s: %w", from, err)
	}
	return v, nil
}

func verifyForeign(ctx context.Context, c inference.Console, from string) (*Verified, error) {
	m, err := inference.OpenWith(ctx, from, weights.Options{Progress: pretrained.Lines(c.Say)})
	if err != nil {
		return nil, err
	}
	v, err := VerifyHead(ctx, m)
	if err != nil {
		err = fmt.Errorf("%s: %w", from, err)
	}
	return v, err
}
