package assist

import (
	"cmp"
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/system"
	"pupil/internal/data/heif"
	"pupil/internal/data/images"
	"pupil/internal/kernel/transformer"
	"pupil/internal/learn/feature"
	"pupil/internal/model"
	"pupil/internal/task/detector"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
	"pupil/internal/zoo/weights"
	"pupil/storage/dir"
)

// network is the detector or the teacher, with the values that it has stored of each image.
type network struct {
	cache   string
	named   string // by the user; "": stock
	stock   stock.Model
	detects bool
	failure error

	address string // "" until it is open
	spec    feature.Spec
	grid    int // of the teacher's patches
	store   *feature.Store
	model   *extract.Extractor // nil while there is nothing to do, to save memory
	head    *detector.Head     // for the last classes that the detector has read
}

func (n *network) usable() bool { return n.named != album.None && n.failure == nil }

func (n *network) name() string { return cmp.Or(n.named, n.stock.Name) }

// download is as in Status.
func (n *network) download(ctx context.Context) int {
	switch {
	case n.named == album.None:
		return -1
	case n.named != "" || n.stock.Cached(ctx):
		return 0
	}
	return n.stock.Megabytes
}

// fetch finds the weights, and downloads them if need be.
func (n *network) fetch(ctx context.Context, report func(album.Progress)) (*weights.Model, error) {
	const mega = 1_000_000
	return stock.Open(ctx, n.named, n.stock, func(done, total int64) {
		report(album.Progress{Name: n.name(), Stage: album.Fetching, Done: int(done / mega), Total: int(total / mega)})
	})
}

// open fetches the weights, and opens the store.
func (n *network) open(ctx context.Context, report func(album.Progress)) error {
	const side = 448 // that of a job's teacher
	if n.address != "" {
		return nil
	}
	found, err := n.fetch(ctx, report)
	if err != nil {
		return err
	}
	if detects := found.Config.Transformer.Query > 0; detects != n.detects {
		return fmt.Errorf("%s is of the wrong kind: --detector takes one like %s, and --teacher one like %s", n.name(), stock.OWLViT.Name, stock.DINOv2.Name)
	}
	n.spec = feature.Spec{Address: cmp.Or(found.Pinned(), n.named), Int8: n.named == "" && transformer.QuantizingPays()}
	if !n.detects {
		n.spec.Map, n.spec.Whole, n.spec.Size = true, true, side-side%max(1, found.Config.Transformer.Patch)
	}
	if err := n.load(ctx); err != nil {
		return err
	}
	rows, columns, channels := n.model.Network.FeatureMap()
	if n.grid = rows; n.detects {
		channels-- // see detector.Network.Patches
	}
	folder, err := dir.New(n.cache)
	if err != nil {
		return err
	}
	function := []any{"patches", found.Digest, n.spec.Int8, n.spec.Size}
	if n.store, err = feature.NewStore(folder, function, feature.Layout{Width: rows * columns * channels, Half: true}); err != nil {
		return err
	}
	if err := n.store.Refresh(ctx); err != nil {
		return err
	}
	n.address = n.spec.Address
	return nil
}

func (n *network) load(ctx context.Context) (err error) {
	if n.model == nil {
		n.model, err = extract.Open(ctx, n.spec)
	}
	return err
}

// idle says when the networks have waited long enough to leave the memory.
func idle() <-chan time.Time { return time.After(time.Minute) }

func (n *network) unload() {
	if n.model != nil {
		n.model = nil
		debug.FreeOSMemory()
	}
}

// read returns the detector's head for some names.
func (n *network) read(ctx context.Context, classes []string) (*detector.Head, error) {
	if n.head != nil && slices.Equal(n.head.Classes, classes) {
		return n.head, nil
	}
	if err := n.load(ctx); err != nil {
		return nil, err
	}
	c, _, err := n.model.Describe(ctx, model.Words{Classes: classes, Threads: system.Threads()})
	if err != nil {
		return nil, err
	}
	n.head = c.Finder()
	return n.head, nil
}

func (n *network) has(m Image) bool { return n.store.Has(uint64(m.Sum)) }

// values returns nil for an image that the network has not seen, or could not read.
func (n *network) values(ctx context.Context, m Image) ([]float32, error) {
	values, _, err := n.store.Append(ctx, nil, uint64(m.Sum))
	return values, err
}

// look runs the network on a few images, and stores their values. The album reports those that cannot be read.
func (n *network) look(ctx context.Context, some []Image) error {
	if err := n.load(ctx); err != nil {
		return err
	}
	set := images.FromFunc(len(some), func(i int) ([]byte, error) { return some[i].encoded(ctx), nil })
	next, c := 0, model.StreamConfig{Batch: 1, Threads: system.Threads(), SkipBroken: true, Dense: n.detects, Maps: !n.detects}
	err := n.model.Stream(ctx, set, c, func(r model.Result) error {
		if values := r.Map; r.Broken == nil {
			if n.detects {
				values = r.Dense.Values
			}
			n.store.Add(uint64(some[next].Sum), values)
		}
		next++
		return nil
	})
	return cmp.Or(err, n.store.Flush(context.WithoutCancel(ctx)))
}

// encoded returns an image in a format that networks decode. Without data it counts as broken.
func (m Image) encoded(ctx context.Context) []byte {
	data, err := m.Read()
	if err == nil {
		data, _ = heif.Convert(ctx, data)
	}
	return data
}
