package check

import (
	"context"
	"slices"

	"pupil/internal/base/usage"
	"pupil/internal/learn/featurefile"
)

// fromFile returns the part of a collection that has rows in a file of features, and these, [images, width].
func fromFile(f *featurefile.File, all *Collection, note func(string)) (*Collection, []float32, error) {
	origins := make([]string, len(all.Images))
	for i, image := range all.Images {
		origins[i] = image.Origin
	}
	p, err := f.Pair(origins)
	if err != nil {
		return nil, nil, err
	}
	if err := p.Require(0, len(origins), "image"); err != nil {
		return nil, nil, usage.Errorf("--model: %w", err)
	}
	for _, text := range slices.Concat(p.Explain(0, len(origins), "Such images are not checked"), p.Ignored()) {
		note(text)
	}
	if all.dense != nil {
		note("missed objects are not looked for, because that needs a network, and " + f.Name + " is a file of features")
	}
	return all.With(func(take func(sum string, row []float32) error) (err error) {
		var features []float32
		for i := 0; i < len(origins) && err == nil; i++ {
			if row, ok := p.Row(i); ok {
				if features, err = f.Append(features[:0], row); err == nil {
					err = take(all.Pictures[i].Sum, features)
				}
			}
		}
		return err
	})
}

// openFile opens the file of features that Model names.
func (c Config) openFile(ctx context.Context) (*featurefile.File, error) {
	f, err := featurefile.Open(ctx, c.Model)
	if err != nil && ctx.Err() == nil {
		err = usage.Errorf("--model: %w", err)
	}
	return f, err
}
