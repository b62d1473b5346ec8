package student

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"reflect"
	"slices"

	"pupil/internal/base/disk"
	"pupil/internal/base/system"
	"pupil/internal/job/learned"
	"pupil/internal/learn/drift"
	"pupil/internal/learn/standin"
	"pupil/internal/net/nn"
	"pupil/internal/zoo/hub"
	"pupil/internal/zoo/tokenizer"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/location"
)

// ErrOccupied says that a folder holds something other than the model that is to be copied into it. Test for it with errors.Is.
var ErrOccupied = errors.New("choose a new or empty folder, or one that contains this model")

// Copy is a plan to make a folder a self-contained copy of a model.
type Copy struct {
	model   *Model
	to      storage.Bucket
	missing []string // the files that the folder lacks, the weights last: without them it does not open
}

// PlanCopy finds which of the model's files a folder lacks, and writes nothing. The folder may be new or empty, hold a copy that was interrupted, or hold
// the model and anything besides it.
func (m *Model) PlanCopy(ctx context.Context, to storage.Bucket) (*Copy, error) {
	if m.source == nil {
		return nil, errors.New("the model was not opened from files")
	}
	names, err := m.allFiles(ctx)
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
	if !slices.Contains(c.missing, m.source.File) {
		return c, nil
	}
	present, err := to.List(ctx, "")
	for _, o := range present {
		if !slices.Contains(names, o.Key) {
			return nil, fmt.Errorf("%s contains other files, such as %s; %w", to.URL(), o.Key, ErrOccupied)
		}
	}
	return c, err
}

// IsAt reports whether the model's weights were read from an object.
func (m *Model) IsAt(b storage.Bucket, key string) bool {
	return m.source != nil && m.source.File == key && m.Folder.URL() == b.URL()
}

// allFiles lists the files that the model was read from, and the files next to them that other commands read. The weights come last.
func (m *Model) allFiles(ctx context.Context) ([]string, error) {
	names := slices.DeleteFunc(slices.Clone(m.source.Files), func(name string) bool { return name == m.source.File })
	for _, name := range slices.Concat(tokenizer.Files, []string{nn.PriorFile, ThresholdFile, NoveltyFile, drift.File, calibrationFile, ConfidenceFile, standin.File, learned.File}) {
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
	return append(slices.Compact(names), m.source.File), nil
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

// Write adds the missing files, each whole or not at all, and then a head of the model.
func (c *Copy) Write(ctx context.Context, h *Head) error {
	for _, name := range c.missing {
		if err := c.file(ctx, name); err != nil {
			return fmt.Errorf("copy %s to %s: %w", name, c.to.URL(), err)
		}
	}
	// The digest of weights that were named as a file leaves out what is next to them. That of their folder does not.
	copied, err := OpenWith(ctx, location.Of(c.to), weights.Options{})
	if err == nil && c.model.Digest != c.model.base {
		err = copied.Resize(c.model.Config.Size)
	}
	if err != nil {
		return err
	}
	if !reflect.DeepEqual(copied.Config, c.model.Config) || copied.source.File != c.model.source.File {
		return fmt.Errorf("%s contains a different model from the one that the head was fitted to; %w", c.to.URL(), ErrOccupied)
	}
	h.Student = copied.Digest
	return h.Save(ctx, c.to, HeadFile)
}

func (c *Copy) file(ctx context.Context, name string) error {
	if c.link(ctx, name) {
		return nil
	}
	r, err := c.model.Folder.Get(ctx, name, 0, -1)
	if err != nil {
		return err
	}
	defer r.Close()
	return c.to.Put(ctx, name, r, -1)
}

// link makes a hard link to weights in the hub's cache, if it can. Other files may be overwritten in place, by an editor or by the next epoch of a training.
func (c *Copy) link(ctx context.Context, name string) bool {
	snapshot, ok := c.model.Folder.(*hub.Snapshot)
	u, err := url.Parse(c.to.URL())
	if !ok || err != nil || !location.Local(c.to.URL()) || filepath.Ext(name) != ".safetensors" {
		return false
	}
	from, _, err := snapshot.LocalFile(ctx, name)
	if err == nil {
		from, err = system.RealPath(from)
	}
	if err != nil {
		return false
	}
	to := filepath.Join(system.FilePath(u.Path), name)
	return disk.MkdirAll(filepath.Dir(to), 0o755) == nil && disk.Link(from, to) == nil
}
