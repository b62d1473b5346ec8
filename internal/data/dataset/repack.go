package dataset

import (
	"context"
	"errors"
	"strings"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/source"
	"pupil/storage"
)

// packedSources are the sources that were made of packed datasets.
type packedSources map[*source.Source]*Dataset

// open is source.Options.Packed.
func (p packedSources) open(ctx context.Context, b storage.Bucket) (*source.Source, error) {
	d, err := Open(ctx, b)
	if err != nil {
		return nil, err
	}
	s, err := d.list(ctx)
	p[s] = d
	return s, err
}

func (d *Dataset) list(ctx context.Context) (*source.Source, error) {
	s := &source.Source{Task: d.manifest.Task, Classes: d.Manifest().Classes, Groups: d.manifest.Groups}
	folder := strings.TrimSuffix(d.bucket.URL(), "/") + "/"
	return s, d.each(ctx, func(e entry) {
		number, name := len(s.Images), e.Name
		if e.Label >= 0 {
			name = strings.TrimPrefix(name, s.Classes[e.Label]+"/")
		}
		s.Images = append(s.Images, source.Image{
			Name: name, Label: e.Label, Target: string(e.Target), Origin: folder + e.Name, Stamp: e.Sum, Group: labelfile.GroupName(e.Group),
			Read: func(ctx context.Context) ([]byte, error) {
				_, data, err := d.Sample(ctx, number)
				return data, err
			},
		})
	})
}

// copyRecords gives a new copy of the dataset's images what is known about them.
func (d *Dataset) copyRecords(ctx context.Context, dst storage.Bucket) error {
	for _, key := range records {
		data, err := storage.ReadAll(ctx, d.bucket, key, maxIndex)
		if errors.Is(err, storage.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		if err := storage.WriteAll(ctx, dst, key, data); err != nil {
			return err
		}
	}
	return nil
}
