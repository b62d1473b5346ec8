package dataset

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"sync"

	"pupil/internal/base/system"
	"pupil/internal/data/imagefile"
	"pupil/storage"
)

// ImportOptions say what of a source is packed, and how.
type ImportOptions struct {
	ShardSize int // images in a shard; default DefaultShardSize
	PerClass  int // the first so many images of each class, in the order of the source; 0 takes all
	Skip      int // images of each class to pass over first: with PerClass it draws sets that do not overlap

	KeepGoing bool                  // leave out images that cannot be packed; without it the first ends the import
	Workers   int                   // images that are read and decoded at the same time; default the processors
	Progress  func(done, total int) // images; called by one goroutine; may be nil

	// Base is a dataset whose Source some of the images are from, or nil. Its unchanged shards are linked or copied instead of packed again. The mean
	// and deviation are then estimates, and an interrupted import starts afresh.
	Base *Dataset
}

func (o ImportOptions) validate() error {
	if o.PerClass < 0 || o.Skip < 0 {
		return fmt.Errorf("per class %d, skip %d: want 0 or more", o.PerClass, o.Skip)
	}
	return nil
}

// Import packs a source into an empty place and returns the manifest and what was left out. The same source and options give
// the same bytes, whatever the number of workers. An import that was interrupted continues after the last whole shard when it
// is called again, unless the source or the options have changed; then it begins afresh.
//
// Every image is decoded as training will decode it. One that cannot be gives ErrImage, or is left out with KeepGoing.
func Import(ctx context.Context, dst storage.Bucket, s *Source, o ImportOptions) (Manifest, []imagefile.Refusal, error) {
	m, refused, err := pack(ctx, dst, s, o)
	if err != nil {
		return Manifest{}, refused, fmt.Errorf("import %s: %w", s.Place, err)
	}
	return m, refused, nil
}

func pack(ctx context.Context, dst storage.Bucket, s *Source, o ImportOptions) (Manifest, []imagefile.Refusal, error) {
	if err := o.validate(); err != nil {
		return Manifest{}, nil, err
	}
	if len(s.Refused) > 0 && !o.KeepGoing {
		return Manifest{}, s.Refused, fmt.Errorf("%w %s: %s", imagefile.ErrImage, s.Refused[0].Origin, s.Refused[0].Reason)
	}
	images, err := s.Choose(o.Skip, o.PerClass)
	if err != nil {
		return Manifest{}, nil, err
	}
	w, err := NewWriter(dst, WriterOptions{ShardSize: o.ShardSize, Classes: s.Classes, Task: s.Task})
	if err != nil {
		return Manifest{}, nil, err
	}
	w.manifest.Groups = s.Groups
	if err := w.usable(ctx); err != nil {
		return Manifest{}, nil, err
	}
	j := &journal{bucket: dst, source: fingerprint(s.Classes, images, w.size)}
	if o.Base == nil {
		err = j.resume(ctx, w, images)
	} else if err = j.resume(ctx, w, nil); err == nil { // which only cleans up
		images, err = w.reuse(ctx, o.Base, images)
	}
	if err != nil {
		return Manifest{}, nil, err
	}
	if err := fill(ctx, w, j, images, o); err != nil {
		return Manifest{}, j.refused, err
	}
	if s.Packed != nil && len(images) == s.Packed.Count() {
		if err := s.Packed.copyRecords(ctx, dst); err != nil {
			return Manifest{}, j.refused, err
		}
	}
	if err := writeOriginals(ctx, dst, images, o.Base); err != nil {
		return Manifest{}, j.refused, err
	}
	if err := writeSignatures(ctx, dst, images, o.Base); err != nil {
		return Manifest{}, j.refused, err
	}
	if err := w.Close(ctx); err != nil {
		return Manifest{}, j.refused, err
	}
	return w.Manifest(), append(append([]imagefile.Refusal(nil), s.Refused...), j.refused...), j.remove(ctx)
}

// prepared is an image that was read and decoded, or the error of that.
type prepared struct {
	data  []byte
	stats statistics
	err   error
}

// fill packs the images from the journal's place on, in their order. Workers prepare those that come next.
func fill(ctx context.Context, w *Writer, j *journal, images []Image, o ImportOptions) error {
	workers := o.Workers
	if workers < 1 {
		workers = system.Threads()
	}
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	ready := make(chan chan prepared, 2*workers) // in the order of the images
	slots := make(chan struct{}, workers)
	wg.Go(func() {
		defer close(ready)
		for _, m := range images[j.next:] {
			result := make(chan prepared, 1)
			select {
			case slots <- struct{}{}:
			case <-ctx.Done():
				return
			}
			wg.Go(func() {
				result <- prepare(ctx, m)
				<-slots
			})
			select {
			case ready <- result:
			case <-ctx.Done():
				return
			}
		}
	})
	for result := range ready {
		if err := j.add(ctx, w, images[j.next], <-result, o.KeepGoing); err != nil {
			return err
		}
		if o.Progress != nil {
			o.Progress(j.next, len(images))
		}
	}
	return ctx.Err()
}

// prepare reads an image, and decodes it unless a survey has.
func prepare(ctx context.Context, m Image) (p prepared) {
	if p.err = ctx.Err(); p.err != nil {
		return p
	}
	if p.data, p.err = m.Read(ctx); p.err != nil {
		return p
	}
	if m.counted {
		if r, err := m.surveyed.get(m.record); err == nil && r.Checksum == crc32.ChecksumIEEE(p.data) {
			p.stats = r.Statistics
			return p
		}
	}
	if err := p.stats.addEncoded(p.data); err != nil {
		p.err = fmt.Errorf("%w: %w", imagefile.ErrImage, err)
	}
	return p
}

// add packs the next image, or refuses it.
func (j *journal) add(ctx context.Context, w *Writer, m Image, p prepared, keepGoing bool) error {
	j.next++
	err := p.err
	if err == nil {
		err = w.add(ctx, m, p.data, p.stats, func() error { return j.write(ctx, w) })
	}
	if err == nil || !errors.Is(err, imagefile.ErrImage) {
		return err
	}
	if !keepGoing {
		return fmt.Errorf("%s: %w", m.Origin, err)
	}
	j.refused = append(j.refused, imagefile.Refusal{Origin: m.Origin, Reason: err.Error()})
	return nil
}
