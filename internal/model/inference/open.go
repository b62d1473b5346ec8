package inference

import (
	"context"
	"errors"
	"fmt"
	"os"

	"pupil/internal/base/usage"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/zoo/hubref"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/pretrained"
	"pupil/internal/zoo/weights"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
)

// Open reads a model that a user has named: a folder or a file, as path or URL, or the name of published weights; see package lookup.
func Open(ctx context.Context, address string) (*model.Model, error) {
	return OpenWith(ctx, address, weights.Options{})
}

// OpenWith is Open with options.
func OpenWith(ctx context.Context, address string, o weights.Options) (*model.Model, error) {
	return model.Read(ctx, lookup.Locate, address, o)
}

// FollowHead prepares images as the head next to the model was fitted to them; see model.Model.FollowHead.
func (c Console) FollowHead(ctx context.Context, m *model.Model) error {
	notes := len(m.Notes)
	err := m.FollowHead(ctx)
	c.Note(m.Notes[notes:]...)
	return err
}

// OpenModel opens a student or a teacher, and reports downloads and what was assumed.
func (c Console) OpenModel(ctx context.Context, address string) (*model.Model, error) {
	m, err := OpenWith(ctx, address, weights.Options{Progress: pretrained.Lines(c.Say)})
	if errors.Is(err, model.ErrModel) {
		return nil, usage.Mark(err)
	}
	if err != nil {
		return nil, err
	}
	c.Note(m.Notes...)
	return m, nil
}

// OpenFolder opens the folder of a run or a model, which may be one of the Hugging Face hub.
func (c Console) OpenFolder(ctx context.Context, name string) (storage.Bucket, error) {
	if hubref.Explicit(name) {
		m, err := lookup.Locate(ctx, name, weights.Options{Progress: pretrained.Lines(c.Say)})
		if err != nil {
			return nil, usage.Mark(err)
		}
		return m.Folder, nil
	}
	return OpenBucket(ctx, name)
}

// OpenBucket opens a folder or a URL.
func OpenBucket(ctx context.Context, name string) (storage.Bucket, error) {
	url, err := location.FromPath(name)
	if err != nil {
		return nil, usage.Mark(err)
	}
	folder, err := buckets.Open(ctx, url)
	return folder, usage.Mark(err)
}

// OpenObject returns the bucket and key of a file or an object's URL.
func OpenObject(ctx context.Context, name string) (storage.Bucket, string, error) {
	url, err := location.FromPath(name)
	if err != nil {
		return nil, "", usage.Mark(err)
	}
	if info, err := os.Stat(name); url != name && err == nil && info.IsDir() {
		return nil, "", usage.Errorf("%s is a folder; give a file", name)
	}
	parent, key, err := location.Split(url)
	if err != nil {
		return nil, "", usage.Mark(err)
	}
	if err := storage.ValidateKey(key); err != nil {
		return nil, "", usage.Errorf("%q is not a file name: %w", location.Redact(name), err)
	}
	b, err := buckets.Open(ctx, parent)
	return b, key, usage.Mark(err)
}

// LoadGallery reads a gallery, and checks that it is the model's, or that of a teacher whose place the model takes. The latter gets a threshold for the
// model, and so must not be saved.
func (c Console) LoadGallery(ctx context.Context, b storage.Bucket, key string, m *model.Model) (*gallery.Gallery, error) {
	g, err := gallery.Read(ctx, b, key)
	if err != nil {
		return nil, GalleryError(err)
	}
	notes := len(m.Notes)
	if err := m.Match(ctx, g.Student); err != nil {
		return nil, usage.Errorf("%s/%s: %w; enroll again", b.URL(), key, err)
	}
	c.Note(m.Notes[notes:]...)
	standIn, err := m.Replaces(ctx, g.Student)
	if err != nil {
		return nil, usage.Mark(err)
	}
	if t := g.Threshold; standIn != nil && t != nil {
		own := standIn.Threshold(t.Cosine)
		c.Note(fmt.Sprintf("the gallery was made by this network's teacher, so its threshold of %.3f becomes %.3f", t.Cosine, own))
		t.Cosine = own
	}
	if standIn == nil && g.Student != m.Digest {
		_, err = gallery.Load(ctx, b, key, m.Digest) // Load is called for its error, which names both models.
		return nil, GalleryError(err)
	}
	return g, nil
}

// GalleryError marks the error of a missing or unusable gallery as a usage error.
func GalleryError(err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return usage.Errorf("%w; create a gallery with pupil enroll", err)
	case errors.Is(err, gallery.ErrGallery):
		return usage.Mark(err)
	}
	return err
}

// IsFolder reports whether a local path is a folder.
func IsFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// Published recognises a model of the hub or a transformer, which no run has trained.
func Published(m *model.Model) bool {
	return hubref.Explicit(m.Folder.URL()) || m.Config.Transformer.Depth > 0
}
