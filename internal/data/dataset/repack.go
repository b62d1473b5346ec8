package dataset

import (
	"context"
	"errors"
	"strings"

	"pupil/internal/data/spelling"
	"pupil/storage"
)

// Source lists the dataset's images in their order. Each has its Sum as its Stamp.
func (d *Dataset) Source(ctx context.Context) (*Source, error) {
	s := &Source{Place: d.bucket.URL(), Task: d.manifest.Task, Classes: d.Manifest().Classes, Groups: d.manifest.Groups}
	folder := strings.TrimSuffix(d.bucket.URL(), "/") + "/"
	return s, d.each(ctx, func(e entry) {
		number, name := len(s.Images), e.Name
		if e.Label >= 0 {
			name = strings.TrimPrefix(name, s.Classes[e.Label]+"/")
		}
		s.Images = append(s.Images, Image{
			Name: name, Label: e.Label, Target: string(e.Target), Origin: folder + e.Name, Stamp: e.Sum, Group: spelling.Group(e.Group),
			read: func(ctx context.Context) ([]byte, error) {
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
