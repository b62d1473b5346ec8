package model

import (
	"context"
	"errors"
	"fmt"
	"math"

	"golang.org/x/sync/errgroup"

	"pupil/augment"
	"pupil/internal/base/bounded"
	"pupil/internal/base/parallel"
	"pupil/internal/data/dataset"
	"pupil/internal/data/heif"
	"pupil/internal/data/images"
	"pupil/internal/learn/face"
	"pupil/internal/learn/featurecache"
	"pupil/internal/task"
	"pupil/internal/task/detector"
)

// ErrBroken is the reason for an error about an image that cannot be decoded. The error names the image.
var ErrBroken = errors.New("broken image")

// StreamConfig says how a set of images is computed.
type StreamConfig struct {
	Batch      int            // images that go through the network at once; 0: Model.Batch
	Threads    int            // batches that are computed at the same time; 0: 1
	SkipBroken bool           // an image that cannot be decoded is reported and left out; else it ends the stream
	Progress   func(done int) // called after each batch; may be nil
	Explain    *Explainer     // gives each Result an Explanation and an Overlay, without the cache; nil: none
	Encoded    bool           // each Result has its Encoded image
	Sign       bool           // the Origin of each labelled image has its Signature
	Maps       bool           // each Result has the Map in place of the other outputs
	Dense      bool           // each Result has only the logits of the whole image and Pooled, of a Dense model, or a detector's patches; Batch does not apply
	Faces      *face.Search   // each Result has its Faces, and a row of each output for each; Batch and the cache do not apply

	// Keep is given each encoded image that a cascade's teacher has computed, with the teacher's features. Several threads may call it. It may be nil.
	Keep func(image []byte, features []float32)

	// These serve the passes of a job.
	Cells      bool                                                              // each Result also has a Map, on its coarse grid
	CachedOnly bool                                                              // an image that is not in the cache counts as broken
	Tiles      int                                                               // of a detector, along a side of each image; 0: as the finder chooses
	Stored     func(sum string, by augment.Decoding) (row []float32, found bool) // is asked before the cache; may be nil

	sharing  int            // threads that share a batch; 0: one
	fallback *fallback      // nil: the model is no cascade's student
	quick    *Predictor     // whose quick student answers first; nil: there is none
	finder   *detector.Head // chooses a detector's tiles; nil: there are none
}

// DefaultBatch keeps a batch's activations in a core's cache for small images, and is enough for large ones.
const DefaultBatch = 16

// transformerBatch is enough to hide the reading of the float32 weights, which DINOv2's class token needs in int8 too. More would only keep Ctrl-C waiting.
const transformerBatch = 8

// Batch is how many images go through the network at once unless the user says otherwise.
func (m *Model) Batch() int {
	if m.Config.Transformer.Depth > 0 {
		return transformerBatch
	}
	return DefaultBatch
}

// Result is the network's outputs for one image.
type Result struct {
	Name       string
	Label      int    // an index of the set's classes; -1: none
	Target     string // see dataset.Sample
	Sum        string // of the encoded image, see dataset.Sum
	Origin     Origin
	Broken     error // why the image has no outputs; see StreamConfig.SkipBroken
	Cached     bool  // it came from Model.Cache
	Pooled     []float32
	Logits     []float32 // nil without a classifier
	Projection []float32 // nil without one
	Map        []float32 // [rows, columns, channels], rounded to float16; see StreamConfig.Maps

	Dense *task.Map   // see StreamConfig.Dense
	Faces []face.Face // see StreamConfig.Faces

	Explanation *Explanation // see StreamConfig.Explain
	Overlay     []byte       // the image with its heat map, as JPEG
	Encoded     []byte       // see StreamConfig.Encoded; an image that has a Teacher has it too

	Teacher *Result // of an image that a Cascade has passed on

	Glance  []float32 // the pooled features of a quick student, which sees every image
	ByQuick bool      // The quick student has answered. The Logits are then its own, and there is no Pooled.
}

// work is a batch on its way.
type work struct {
	first   int
	items   []images.Item
	results []Result
	err     error
	done    chan struct{}
}

// Stream computes the images of a set and hands the results to take, in the set's order and from one goroutine. The results
// have the same bits for any batch, threads and cache. An error from take ends the stream.
func (m *Model) Stream(ctx context.Context, set *images.Set, c StreamConfig, take func(Result) error) error {
	if m.file != nil {
		return m.streamFile(ctx, set, take)
	}
	p, err := m.passFor(c)
	if err != nil {
		return err
	}
	c.Batch = p.batch
	c.Threads = max(1, c.Threads)
	if set.Count > 0 && m.Config.Transformer.Depth > 0 { // A transformer's layers are large enough for threads to share.
		c.Threads, c.sharing = parallel.Teams(c.Threads, set.Count)
	}
	if set.Count > 0 { // each thread has some of a few images
		c.Batch = min(c.Batch, (set.Count+c.Threads-1)/c.Threads)
	}
	if err := checkBatch(c.Batch); err != nil {
		return err
	}
	m.settled.Store(true)
	var cache *featurecache.Vectors
	if p.cached {
		cache = m.OpenCache(ctx, c)
		defer cache.Flush(ctx)
	}
	group, ctx := errgroup.WithContext(ctx)
	jobs, order := make(chan *work), make(chan *work, c.Threads*c.lead())
	group.Go(func() error {
		defer close(jobs)
		defer close(order)
		return cut(ctx, set, c.Batch, func(w *work) error {
			for _, to := range []chan *work{order, jobs} {
				select {
				case to <- w:
				case <-ctx.Done():
					return context.Cause(ctx)
				}
			}
			return nil
		})
	})
	for range c.Threads {
		group.Go(func() error {
			(&computer{model: m, config: c, cache: cache}).run(ctx, p, jobs)
			return nil
		})
	}
	group.Go(func() error { return deliver(ctx, order, c, take) })
	return group.Wait()
}

// lead is how many batches each thread may be ahead of the one that is delivered next. Cached batches take no time, so with a lead of one, a few new
// images among many old ones would keep only one thread busy.
func (c StreamConfig) lead() int {
	const results = 128
	if c.Maps || c.Cells || c.Dense || c.Encoded || c.Explain != nil { // These results are large.
		return 1
	} else if c.fallback != nil { // A cascade keeps the bytes of unsure images, and its batches differ in their times.
		return 2
	}
	return max(1, results/c.Batch)
}

// cut makes batches of a set's images.
func cut(ctx context.Context, set *images.Set, batch int, send func(*work) error) error {
	first := 0
	w := &work{done: make(chan struct{})}
	for item, err := range set.All(ctx) {
		if err != nil {
			return err
		}
		if w.items = append(w.items, item); len(w.items) == batch {
			if err := send(w); err != nil {
				return err
			}
			first += batch
			w = &work{first: first, done: make(chan struct{})}
		}
	}
	if len(w.items) == 0 {
		return nil
	}
	return send(w)
}

// computer does the batches of one thread of a stream.
type computer struct {
	model  *Model
	config StreamConfig
	cache  *featurecache.Vectors

	runner *Runner   // made at the first cache miss, since that freezes the network
	values []float32 // likewise: the decoded images of a batch
	mapper *Mapper   // in their place, for StreamConfig.Dense

	teacher *Consultant // of a cascade, made at the first batch
}

// run computes batches until there are no more. It leaves a batch's error to deliver, so that errors are reported in the images' order.
func (c *computer) run(ctx context.Context, p streamPass, jobs <-chan *work) {
	defer c.close()
	for w := range jobs {
		if w.err = p.do(c, ctx, w); w.err == nil && c.config.fallback != nil {
			w.err = c.consult(ctx, w)
		}
		w.items = nil // those of a stream hold their bytes
		close(w.done)
	}
}

// close releases the networks' memory.
func (c *computer) close() {
	if c.teacher != nil {
		c.teacher.Close()
	}
	if c.runner != nil {
		c.runner.Close()
	}
	if c.mapper != nil {
		c.mapper.Close()
	}
}

// miss is an image that the network has to compute.
type miss struct {
	to  *Result
	key []byte // in the cache
}

// poolAll is the pass that puts one view of each image through the network.
func (c *computer) poolAll(ctx context.Context, w *work) error {
	var misses []miss
	err := c.each(ctx, w, func(i int, data []byte) (broken, err error) {
		to, by := &w.results[i], w.items[i].Decoding
		common, key, hit := c.recall(ctx, to, data, by)
		if !hit && c.config.CachedOnly {
			to.Broken = errUncached
		}
		if hit || to.Broken != nil {
			return nil, nil
		}
		slot := c.slot(len(misses))
		img, shared, broken := c.model.decode(slot, data, augment.Key{Sample: uint64(w.first + i)}, by)
		if broken != nil {
			return broken, nil
		}
		if shared {
			key = common
		}
		misses = append(misses, miss{to, key})
		return nil, c.config.Explain.illustrate(to, img, slot)
	})
	if err != nil {
		return err
	}
	return c.compute(ctx, misses)
}

// each reads a batch's images, starts their results, and hands the bytes to take. take returns a fault of the image as broken, and any other as err.
func (c *computer) each(ctx context.Context, w *work, take func(i int, data []byte) (broken, err error)) error {
	w.results = make([]Result, len(w.items))
	for i, item := range w.items {
		to := &w.results[i]
		to.Name, to.Label, to.Target = item.Name, item.Label, item.Target
		data, broken := item.Read(ctx)
		if broken == nil {
			to.Sum, to.Origin = dataset.Sum(data), OriginOf(item, data, c.config.Sign)
			if c.config.Encoded || c.config.fallback != nil {
				to.Encoded = data
			}
			var err error
			if broken, err = take(i, data); err != nil {
				return fmt.Errorf("%s: %w", item.Name, err)
			}
		} else if !bounded.Refused(broken) && !errors.Is(broken, heif.ErrImage) {
			return fmt.Errorf("read %s: %w", item.Name, broken)
		}
		if broken != nil {
			if to.Broken = fmt.Errorf("%w: %s: %w", ErrBroken, item.Name, broken); !c.config.SkipBroken {
				return to.Broken
			}
		}
	}
	return nil
}

// recall fills a result from the cache, if the image is there.
func (c *computer) recall(ctx context.Context, to *Result, data []byte, by augment.Decoding) (common, own []byte, hit bool) {
	if c.config.Stored != nil {
		if row, found := c.config.Stored(to.Sum, by); found {
			c.model.fromRow(to, row)
			return nil, nil, true
		}
	}
	if c.cache == nil {
		return nil, nil, false
	}
	common, own = cacheKeys(data, by)
	row, hit := c.cache.Get(ctx, common)
	if !hit {
		row, hit = c.cache.Get(ctx, own)
	}
	to.Cached = hit
	if c.config.Maps {
		to.Map = row
	} else if hit {
		c.model.fromRow(to, row)
	}
	return common, own, hit
}

// slot is where a batch's miss i is decoded to.
func (c *computer) slot(i int) []float32 {
	size := c.model.view.Len()
	if c.values == nil {
		c.values = make([]float32, c.config.Batch*size)
	}
	return c.values[i*size:][:size]
}

// compute runs the network on the decoded misses, and stores their results.
func (c *computer) compute(ctx context.Context, misses []miss) error {
	if len(misses) == 0 {
		return nil
	}
	m := c.model
	err := c.start(c.config.Batch)
	if err == nil && c.config.quick != nil {
		misses, err = c.sift(misses)
	}
	if err != nil {
		return err
	}
	out, err := c.runner.Run(c.values[:len(misses)*m.view.Len()])
	if err != nil {
		return err
	}
	for _, miss := range misses {
		to := miss.to
		m.takeRow(to, &out)
		if err := to.check(); err != nil {
			return err
		}
		if c.cache != nil {
			c.cache.Put(ctx, miss.key, to.Row())
		}
	}
	return nil
}

// check refuses outputs that are not finite.
func (r *Result) check() error {
	if err := CheckFinite(r.Pooled, r.Logits, r.Projection, r.Map); err != nil {
		return fmt.Errorf("%s: %w", r.Name, err)
	}
	return nil
}

// CheckFinite refuses outputs that have overflowed.
func CheckFinite(rows ...[]float32) error {
	for _, row := range rows {
		for _, v := range row {
			if math.Float32bits(v)&exponent == exponent {
				return fmt.Errorf("the network produced the value %v; its weights are too large, or broken", v)
			}
		}
	}
	return nil
}

func deliver(ctx context.Context, order <-chan *work, c StreamConfig, take func(Result) error) error {
	done := 0
	for w := range order {
		select {
		case <-w.done:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		if w.err != nil {
			return w.err
		}
		for _, r := range w.results {
			if err := take(r); err != nil {
				return err
			}
		}
		done += len(w.results)
		if c.Progress != nil {
			c.Progress(done)
		}
	}
	return nil
}
