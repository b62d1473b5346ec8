package heads

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"

	"pupil/internal/job/learned"
	"pupil/internal/learn/drift"
	"pupil/internal/learn/standin"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/origin"
	"pupil/internal/zoo/tokenizer"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
)

// ErrOccupied says that a folder holds something other than the model that is to be copied into it. Test for it with errors.Is.
var ErrOccupied = errors.New("choose a new or empty folder, or one that contains this model")

// Copy is a plan to make a folder a self-contained copy of a model.
type Copy struct {
	model   *model.Model
	to      storage.Bucket
	missing []string // the files that the folder lacks, the weights last: without them it does not open
}

// PlanCopy finds which of the model's files a folder lacks, and writes nothing. The folder may be new or empty, hold a copy that was interrupted, or hold
// the model and anything besides it.
func PlanCopy(ctx context.Context, m *model.Model, to storage.Bucket) (*Copy, error) {
	if m.Source() == nil {
		return nil, errors.New("the model was not opened from files")
	}
	names, err := allFiles(ctx, m)
	if err != nil {
		return nil, err
	}
	c := &Copy{model: m, to: to}
	for _, name := range names {
		switch same, err := equal(ctx, m.Folder, to, name); {
		case errors.Is(err, storage.ErrNotFound):
			c.missing = append(c.missing, name)
		case err != nil:
			return nil, err
		case !same:
			return nil, fmt.Errorf("%s contains a different %s; %w", to.URL(), name, ErrOccupied)
		}
	}
	if !slices.Contains(c.missing, m.Source().File) {
		return c, nil
	}
	present, err := to.List(ctx, "")
	for _, o := range present {
		if !slices.Contains(names, o.Key) && o.Key != origin.File {
			return nil, fmt.Errorf("%s contains other files, such as %s; %w", to.URL(), o.Key, ErrOccupied)
		}
	}
	return c, err
}

// allFiles lists the files that the model was read from, and the files next to them that other commands read. The weights come last.
func allFiles(ctx context.Context, m *model.Model) ([]string, error) {
	names := slices.DeleteFunc(slices.Clone(m.Source().Files), func(name string) bool { return name == m.Source().File })
	for _, name := range slices.Concat(tokenizer.Files, []string{nn.PriorFile, model.ThresholdFile, model.NoveltyFile, drift.File, model.CalibrationFile, model.ConfidenceFile, standin.File, learned.File}) {
		r, err := m.Folder.Get(ctx, name, 0, 0)
		if errors.Is(err, storage.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		r.Close()
		names = append(names, name)
	}
	slices.Sort(names)
	return append(slices.Compact(names), m.Source().File), nil
}

// equal compares an object of two buckets.
func equal(ctx context.Context, a, b storage.Bucket, key string) (bool, error) {
	var readers [2]io.Reader
	for i, bucket := range []storage.Bucket{b, a} {
		r, err := bucket.Get(ctx, key, 0, -1)
		if err != nil {
			return false, err
		}
		defer r.Close()
		readers[i] = r
	}
	const part = 1 << 20
	for ctx.Err() == nil {
		var parts [2][]byte
		for i, r := range readers {
			var err error
			if parts[i], err = io.ReadAll(io.LimitReader(r, part)); err != nil {
				return false, err
			}
		}
		if same := bytes.Equal(parts[0], parts[1]); !same || len(parts[0]) < part {
			return same, nil
		}
	}
	return false, context.Cause(ctx)
}

// Write adds the model's origin and the missing files, each whole or not at all, and then a head of the model.
func (c *Copy) Write(ctx context.Context, h *model.Head) error {
	sources, err := learned.OriginOf(ctx, c.model)
	if err == nil {
		err = sources.Write(ctx, c.to, c.model.Source().File)
	}
	if err != nil {
		return err
	}
	for _, name := range c.missing {
		if err := c.model.CopyFile(ctx, c.to, name); err != nil {
			return fmt.Errorf("copy %s to %s: %w", name, c.to.URL(), err)
		}
	}
	// The digest of weights that were named as a file leaves out what is next to them. That of their folder does not.
	copied, err := inference.OpenWith(ctx, buckets.URL(c.to), weights.Options{})
	if err == nil && c.model.Resized() {
		err = copied.Resize(c.model.Config.Size)
	}
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(copied.Config, c.model.Config) || copied.Source().File != c.model.Source().File {
		return fmt.Errorf("%s contains a different model from the one that the head was fitted to; %w", c.to.URL(), ErrOccupied)
	}
	h.Student = copied.Digest
	return h.Save(ctx, c.to, model.HeadFile)
}
