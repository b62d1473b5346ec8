package model

import (
	"context"
	"errors"
	"slices"

	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/learn/featurecache"
)

// fallback says how a cascade's teacher runs.
type fallback struct {
	*Cascade
	config StreamConfig
	cache  *featurecache.Vectors // may be nil
}

// fallback gives the teacher the settings of its student.
func (c *Cascade) fallback(student *Model, config StreamConfig) *fallback {
	// A server's threads may be reading them, so they are written only once.
	if t := c.Teacher.Model; t.MaxPixels != student.MaxPixels || t.Int8 != student.Int8 || t.Cache != student.Cache {
		t.MaxPixels, t.Int8, t.Cache = student.MaxPixels, student.Int8, student.Cache
	}
	return &fallback{Cascade: c, config: config}
}

// Consultant runs a cascade's teacher on the images that the student is unsure of. Each thread of a stream or a server has one, so an image gets the same
// answer, and is kept in the same way, by any route. It is not safe for concurrent use, and must be closed.
type Consultant struct{ computer computer }

func (f *fallback) newConsultant() *Consultant {
	return &Consultant{computer{model: f.Teacher.Model, config: f.config, cache: f.cache}}
}

// NewConsultant returns a Consultant for single images, whose network is ready. keep is as in a StreamConfig.
func (c *Cascade) NewConsultant(student *Model, keep func(image []byte, features []float32)) (*Consultant, error) {
	t := c.fallback(student, StreamConfig{Batch: 1, Keep: keep}).newConsultant() // a large network gains little from batches
	if err := t.computer.start(1); err != nil {
		return nil, err
	}
	return t, t.computer.runner.Warm()
}

// Answer returns the teacher's Result for each of some images. faces is nil if they count as a whole.
func (t *Consultant) Answer(ctx context.Context, items []images.Item, faces *face.Search) (results []Result, err error) {
	c := &t.computer
	c.config.Faces, c.config.Encoded = faces, c.config.Keep != nil && faces == nil
	p, err := c.model.passFor(c.config)
	if err != nil {
		return nil, err
	}
	for some := range slices.Chunk(items, p.batch) {
		w := work{items: some}
		if err := errors.Join(ctx.Err(), p.do(c, ctx, &w)); err != nil {
			return nil, err
		}
		for _, r := range w.results {
			if c.config.Encoded && r.Broken == nil {
				c.config.Keep(r.Encoded, r.Pooled)
			}
		}
		results = append(results, w.results...)
	}
	return results, nil
}

// Close releases the network's memory.
func (t *Consultant) Close() { t.computer.close() }
