// Package runfile knows the names of all files that Pupil writes into a run's storage. `coordinator delete` removes these and no others. Workers write
// through [Guard], so a new kind of file fails its first test until it is listed here.
package runfile

import (
	"context"
	"fmt"
	"io"
	"regexp"
	"strings"

	"pupil/internal/job/wire"
	"pupil/storage"
)

const (
	featurePack = `[0-9a-f]{32}/[0-9a-f]{64}\.f(16|32)`
	datasetFile = `((manifest|originals|reduced|review)\.json|shard-\d+\.(json|tar)|importing/[^/]+\.json)`
)

var known = regexp.MustCompile(`^(` + strings.Join([]string{
	`(run|summary|history|packed|report|paces/\d+)\.json`, `answers\.safetensors`, `(mistakes|caught)\.png`, `predicted\.(png|svg)`, `features\.(npy|names\.txt)`, `classes\.csv`,
	`listing\.gz`, `(best/)?quick\.safetensors`, `best/variant\.json`,
	`checkpoints/\d{8,}/[^/]+\.(json|safetensors)`,
	`(student|measured|best|best/teacher)/((config|threshold|confidence|calibration|teacher|learned|cascade|origin|card)\.json|README\.md|(model|prior|head|novelty|sites)\.safetensors)`,
	`models/(teacher|second|init)/.+`,
	`(sample|pictures|exemplars/(train|test))/` + datasetFile,
	`(features|evaluation-shares)/` + featurePack,
	`evaluation-shares/busy-\d+/\d+`,
	`(candidates/|evaluation-shares/maps-)[0-9a-f]+/[0-9a-f]{16}`,
}, "|") + `)(\.claim-[A-Z2-7]+)?$`) // a claim stands in for a conditional write on some stores

// Is reports whether a key of a run's storage is one that Pupil writes.
func Is(key string) bool { return known.MatchString(key) || wire.LogWorker(key) != "" }

// Guard returns a run's storage in which only the files of [Is] can be written.
func Guard(run storage.Bucket) storage.Bucket { return guarded{run} }

type guarded struct{ storage.Bucket }

var _ storage.Creator = guarded{}

func (g guarded) Put(ctx context.Context, key string, body io.Reader, size int64) error {
	if err := g.check(key); err != nil {
		return err
	}
	return g.Bucket.Put(ctx, key, body, size)
}

func (g guarded) Create(ctx context.Context, key string, data []byte) error {
	if err := g.check(key); err != nil {
		return err
	}
	return storage.Create(ctx, g.Bucket, key, data)
}

// Unwrap lets buckets.URL find the store's parameters.
func (g guarded) Unwrap() storage.Bucket { return g.Bucket }

func (g guarded) check(key string) error {
	if Is(key) {
		return nil
	}
	return fmt.Errorf("put %s/%s: %w: coordinator delete would leave this file behind; that is a bug, so add the name to package runfile", g.URL(), key, storage.ErrKey)
}
