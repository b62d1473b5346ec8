package model

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/learn/stored"
)

// A teacher that is a file of features is a Model without a network, which can only Stream and Collect. Its features are never copied to a store.

// ErrNoRow is why an image is Broken for such a model.
var ErrNoRow = errors.New("the teacher's file has no features for it")

// OfFile returns such a model, whose rows have a width.
func OfFile(file stored.Rows, width int) *Model { return &Model{file: file, fileWidth: width} }

// File returns the file of features that the model is, or nil for a network.
func (m *Model) File() stored.Rows { return m.file }

// FeatureWidth is the number of the model's pooled features.
func (m *Model) FeatureWidth() int {
	if m.file != nil {
		return m.fileWidth
	}
	return m.Network.Features()
}

// streamFile is Stream for a file of features. An image without a row is Broken, and never ends the stream.
func (m *Model) streamFile(ctx context.Context, set *images.Set, take func(Result) error) error {
	for item, err := range set.All(ctx) {
		if err != nil {
			return err
		}
		data, err := item.Read(ctx)
		if err != nil {
			return fmt.Errorf("read %s: %w", item.Name, err)
		}
		r := Result{Name: item.Name, Label: item.Label, Target: item.Target, Sum: dataset.Sum(data)}
		if key := dataset.Key(r.Sum); !m.file.Has(key) {
			r.Broken = fmt.Errorf("%s: %w", r.Name, ErrNoRow)
		} else if r.Pooled, err = m.file.Features(key); err != nil {
			return err
		}
		if err := errors.Join(ctx.Err(), take(r)); err != nil {
			return err
		}
	}
	return nil
}
