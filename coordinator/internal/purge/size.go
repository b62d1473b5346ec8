package purge

import (
	"context"
	"strings"
	"sync"

	"pupil/coordinator/cluster"
	"pupil/coordinator/internal/relocate"
	"pupil/internal/job/wire"
	"pupil/storage/location"
)

// Size is what a run occupies, in bytes.
type Size struct {
	Own     int64 // in its storage
	Uploads int64 // its datasets and models, which other runs may share
}

// Sizes measures some runs. What the storage does not tell before ctx ends is 0.
func Sizes(ctx context.Context, root string, runs []cluster.Run) []Size {
	const parallel = 16
	var wg sync.WaitGroup
	uploads := map[string]int64{}
	wg.Go(func() {
		if url, err := location.Join(root, wire.InputsFolder); err == nil {
			files, _ := list(ctx, url)
			for _, o := range files {
				folder, _, _ := strings.Cut(o.Key, "/")
				uploads[folder] += o.Size
			}
		}
	})
	sizes, all := make([]Size, len(runs)), make([]user, len(runs))
	slots := make(chan struct{}, parallel)
	for i := range runs {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			r := &runs[i]
			files, _ := list(ctx, r.Storage)
			for _, o := range files {
				sizes[i].Own += o.Size
			}
			all[i], _ = read(ctx, root, r.Run, r.Storage, r) // without the record, the job still names most uploads
		})
	}
	wg.Wait()
	for i, u := range all {
		counted := map[string]bool{}
		for _, place := range u.places {
			if _, key, ok := relocate.Upload(place); ok {
				if folder := strings.Split(key, "/")[1]; !counted[folder] {
					sizes[i].Uploads, counted[folder] = sizes[i].Uploads+uploads[folder], true
				}
			}
		}
	}
	return sizes
}
