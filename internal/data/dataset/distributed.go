package dataset

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"pupil/internal/base/schema"
	"pupil/internal/data/imagefile"
	"pupil/storage"
)

// ErrChanged says that a source has changed between the packing of two shards. Test for it with errors.Is.
var ErrChanged = errors.New("the images changed while they were packed")

// Packing packs a source in shards that any number of processes write independently. The same source gives the same bytes, whoever packs what.
type Packing struct {
	// Cut, if set, returns the parts of some images that are packed in their place, and the images that have none. It gets them at their full size, and
	// calls done after each.
	Cut func(ctx context.Context, images []Image, done func()) ([]Image, []imagefile.Refusal, error)

	to     storage.Bucket
	source *Source
	images []Image // in their packed order
	side   int
	stamp  string
}

// packedShard is stored after a shard, and lets Finish describe it without reading it.
type packedShard struct {
	Source     string              `json:"source"`
	Shard      *ShardInfo          `json:"shard"` // nil: none of its images could be packed
	Statistics statistics          `json:"statistics"`
	Refused    []imagefile.Refusal `json:"refused"`
	Originals  []string            `json:"originals"`
	Reduced    map[string]string   `json:"reduced"`
}

func packedShardKey(shard int) string { return fmt.Sprintf("packed/%05d.json", shard) }

// NewPacking plans the packing of a source, whose images are made [Source.Smaller] than side. It does no I/O.
func NewPacking(to storage.Bucket, s *Source, side int) (*Packing, error) {
	images, err := s.Choose(0, 0)
	return &Packing{to: to, source: s, images: images, side: side, stamp: fingerprint(s.Classes, images, side)}, err
}

func (p *Packing) writer() (*Writer, error) {
	w, err := NewWriter(p.to, WriterOptions{ShardSize: len(p.images) + 1, Classes: p.source.Classes})
	if err == nil {
		w.manifest.Task, w.manifest.Version, w.begun = p.source.Task, schema.ForTask(version, p.source.Task), true
		w.manifest.Groups = p.source.Groups
	}
	return w, err
}

// Shard packs the images from first up to end as the shard of a number, unless that is done. It leaves out those that cannot be decoded, and calls
// packed after each.
func (p *Packing) Shard(ctx context.Context, shard, first, end int, packed func()) error {
	if _, err := p.read(ctx, shard); !errors.Is(err, storage.ErrNotFound) {
		return err
	}
	w, err := p.writer()
	if err != nil {
		return err
	}
	w.first = shard
	part := &Source{Images: append([]Image(nil), p.images[first:end]...)}
	var j journal
	if p.Cut != nil {
		if part.Images, j.refused, err = p.Cut(ctx, part.Images, packed); err != nil {
			return err
		}
		w.size, packed = len(part.Images)+1, func() {}
	} else {
		part.Smaller(p.side)
	}
	defer part.Close()
	const readers = 8 // enough to hide a store's latency
	if err := fill(ctx, w, &j, part.Images, ImportOptions{KeepGoing: true, Workers: readers, Progress: func(int, int) { packed() }}); err != nil {
		return err
	}
	done := packedShard{Source: p.stamp, Statistics: w.stats, Refused: j.refused, Reduced: reducedOf(part.Images)}
	if done.Originals, err = originalsOf(ctx, part.Images); err != nil {
		return err
	}
	if len(w.index.Entries) > 0 {
		if err := w.flush(ctx); err != nil {
			return err
		}
		done.Shard = &w.manifest.Shards[0]
	}
	data, err := json.Marshal(done)
	if err != nil {
		return err
	}
	return storage.WriteAll(ctx, p.to, packedShardKey(shard), data)
}

func (p *Packing) read(ctx context.Context, shard int) (done packedShard, err error) {
	data, err := storage.ReadAll(ctx, p.to, packedShardKey(shard), maxManifest)
	if err != nil {
		return done, err
	}
	if err := json.Unmarshal(data, &done); err != nil {
		return done, fmt.Errorf("%w: %s/%s: %w", ErrDamaged, p.to.URL(), packedShardKey(shard), err)
	}
	if done.Source != p.stamp {
		return done, fmt.Errorf("%w; leave %s alone meanwhile, and start again under another name", ErrChanged, p.source.Place)
	}
	return done, nil
}

// Finish writes the manifest of the shards from first up to end, and returns the images that they left out.
func (p *Packing) Finish(ctx context.Context, first, end int) (refused []imagefile.Refusal, err error) {
	w, err := p.writer()
	if err != nil {
		return nil, err
	}
	var originals []string
	reduced := map[string]string{}
	for shard := first; shard < end; shard++ {
		done, err := p.read(ctx, shard)
		if err != nil {
			return nil, err
		}
		refused, originals = append(refused, done.Refused...), append(originals, done.Originals...)
		maps.Copy(reduced, done.Reduced)
		if done.Shard != nil {
			w.manifest.Shards, w.manifest.Count = append(w.manifest.Shards, *done.Shard), w.manifest.Count+done.Shard.Count
			w.stats.merge(done.Statistics)
		}
	}
	if w.manifest.Count == 0 && len(refused) > 0 {
		return nil, fmt.Errorf("%w: no image in %s can be read; %s: %s", imagefile.ErrImage, p.source.Place, refused[0].Origin, refused[0].Reason)
	}
	if err := storeOriginals(ctx, p.to, originals, reduced); err != nil {
		return nil, err
	}
	return refused, w.Close(ctx)
}
