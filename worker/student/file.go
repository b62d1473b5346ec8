package student

import (
	"context"
	"errors"
	"fmt"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/images"
	"pupil/internal/learn/featurefile"
)

// A teacher that is a file of features is a Model without a network, which can only Stream and Collect. Its features are never copied to a store.

var errNoRow = errors.New("the teacher's file has no features for it")

// features is the number of the model's pooled features.
func (m *Model) features() int {
	if m.file != nil {
		return m.file.Width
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
		if key := featurefile.Key(r.Sum); !m.file.Has(key) {
			r.Broken = fmt.Errorf("%s: %w", r.Name, errNoRow)
		} else if r.Pooled, err = m.file.Features(key); err != nil {
			return err
		}
		if err := errors.Join(ctx.Err(), take(r)); err != nil {
			return err
		}
	}
	return nil
}

// has reports whether an image's features can be read.
func (x *Extractor) has(image int) bool {
	if file := x.teacher.file; file != nil {
		return file.Has(x.keys[image])
	}
	return x.store.Has(image)
}

// lookUp is compute for a file of features, whose images all count as cached.
func (x *Extractor) lookUp(numbers []int, done func(image int, r Result) error) error {
	for _, image := range numbers {
		r := Result{Cached: true}
		if !x.has(image) {
			r.Broken = errNoRow
		}
		if err := done(image, r); err != nil {
			return err
		}
	}
	return nil
}

// withRows keeps the images that the job's teacher has features for, so that another network's can be set beside these.
func (e *evaluation) withRows(f Features) Features {
	file := e.job.TeacherFile
	if file == nil {
		return f
	}
	return f.Pick(subset.Where(len(f.Sums), func(i int) bool { return file.Has(featurefile.Key(f.Sums[i])) }))
}
