package album

import (
	"context"
	"maps"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/duplicate"
)

// WithCopies returns a test set with the near copies of its images, such as resized ones. Many images that look the same are those of a fixed camera, and no
// copies. Neither is an image that the user has given another class.
func (a *Album) WithCopies(ctx context.Context, test TestSet) (TestSet, error) {
	all := TestSet{}
	if len(test) == 0 {
		return all, nil
	}
	files := a.Listing().Files
	sums, err := a.Identify(ctx, files)
	if err != nil {
		return nil, err
	}
	signatures := make([]duplicate.Signature, len(files))
	for i, f := range files {
		signatures[i] = a.signature(ctx, f)
	}
	maps.Copy(all, test)
	for _, copies := range duplicate.Group(signatures, subset.All(len(files))) {
		if len(copies) > duplicate.MostVersions {
			continue
		}
		for _, i := range copies {
			if !all.Has(sums[i]) && slices.ContainsFunc(copies, func(k int) bool {
				return test.Has(sums[k]) && (files[i].Class == files[k].Class || IsUnsorted(files[i].Class) || IsUnsorted(files[k].Class))
			}) {
				all[sums[i]] = false
			}
		}
	}
	return all, ctx.Err()
}

// signature is zero for a file that cannot be decoded.
func (a *Album) signature(ctx context.Context, f File) duplicate.Signature {
	a.mu.Lock()
	p := a.images[f.stamp]
	a.mu.Unlock()
	if p != nil && p.pixels != nil {
		return p.pixels.Signature()
	}
	if p, _, err := a.read(ctx, f); err == nil {
		return p.pixels.Signature()
	}
	return duplicate.Signature{}
}
