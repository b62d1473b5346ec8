package album

import (
	"bufio"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"pupil/internal/learn/feature"
	"pupil/internal/teach/extract"
	"pupil/internal/zoo/stock"
	"pupil/storage/dir"
)

// network is the teacher or the reader, with what it has seen. Album.mu guards its fields, except the last two, which belong to the extracting goroutine.
type network struct {
	override string      // by the user; "": stock
	stock    stock.Model // the default
	off      bool        // see Settings.Off

	feature.Spec         // Address is "" until it is open
	digest        string // of its weights
	cached        bool   // the stock model needs no download
	fetched, size int64  // bytes of a download
	failure       string

	features map[uint64][]float32 // by the images' sums; nil: not loaded

	store *feature.Store     // of the features, in the studio's folder
	model *extract.Extractor // nil while there is nothing to extract, to save memory
}

func newNetwork(given string, usual stock.Model) *network {
	return &network{override: given, stock: usual}
}

// usable reports whether the network can run, now or after a download.
func (n *network) usable() bool { return n.override != None && !n.off && n.failure == "" }

// The stages of a network.
const (
	Off      = "off"    // there is none
	Idle     = "idle"   // it is not needed yet
	Failed   = "failed" // until Retry
	Fetching = "fetching"
	Looking  = "looking"
	Paused   = "paused"
	Done     = "done"
)

// Progress is how far a network is.
type Progress struct {
	Name     string `json:"name"`
	Stage    string `json:"stage"`
	Done     int    `json:"done"` // images, or megabytes while it is Fetching
	Total    int    `json:"total"`
	Download int    `json:"download"` // megabytes that it would take to get it; 0: none
	Error    string `json:"error"`
}

func (p Progress) busy() bool { return p.Stage == Fetching || p.Stage == Looking }

// progress needs a.mu.
func (a *Album) progress(n *network, wanted bool) Progress {
	const mega = 1_000_000
	p := Progress{Name: cmp.Or(n.override, n.stock.Name), Stage: Looking, Total: len(a.listing.Files), Error: n.failure}
	if n.override == "" && !n.cached {
		p.Download = n.stock.Megabytes
	}
	for _, f := range a.listing.Files {
		if !a.lacks(n, f) {
			p.Done++
		}
	}
	switch {
	case n.override == None, n.off:
		p.Stage = Off
	case n.failure != "":
		p.Stage = Failed
	case !wanted || p.Total == 0:
		p.Stage = Idle
	case n.Address == "" && n.size > 0:
		p.Stage, p.Done, p.Total = Fetching, int(n.fetched/mega), int(n.size/mega)
	case p.Done == p.Total:
		p.Stage = Done
	case a.paused:
		p.Stage = Paused
	}
	return p
}

// lacks reports whether a network has yet to see a file. It needs a.mu.
func (a *Album) lacks(n *network, f File) bool {
	p := a.images[f.stamp]
	return p == nil || p.fault == "" && n.features[p.sum] == nil
}

// open finds a network's weights, and downloads them if need be.
func (a *Album) open(ctx context.Context, n *network) error {
	progress := func(done, total int64) {
		a.mu.Lock()
		defer a.mu.Unlock()
		n.fetched, n.size = done, total
	}
	found, err := stock.Open(ctx, n.override, n.stock, progress)
	if err != nil {
		return err
	}
	how := extract.Choose(found, n.override, math.MaxInt)
	if n == a.reader {
		if _, how.Projected, err = embed(ctx, how.Address, nil); err != nil {
			return err
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	n.Spec, n.digest, n.cached = how, found.Digest, true
	return nil
}

// load reads the features that a network has computed. It sees whole images, unless the project has more features of central crops from an earlier release.
func (a *Album) load(ctx context.Context, n *network) (err error) {
	spec := n.Spec
	if n.model, err = extract.Open(ctx, spec); err != nil {
		return err
	}
	store, features, err := a.storedFeatures(ctx, n, true)
	if err != nil {
		return err
	}
	older, cropped, err := a.storedFeatures(ctx, n, false)
	if spec.Whole = len(cropped) <= len(features); err == nil && !spec.Whole {
		store, features = older, cropped
		n.model, err = extract.Open(ctx, spec)
	}
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	n.store, n.features, n.Whole = store, features, spec.Whole
	a.seen()
	return nil
}

// storedFeatures opens the store of a network's features of whole or of cropped images, and reads them.
func (a *Album) storedFeatures(ctx context.Context, n *network, whole bool) (store *feature.Store, features map[uint64][]float32, err error) {
	folder, err := dir.New(a.config.Cache)
	if err != nil {
		return nil, nil, err
	}
	function := fmt.Sprint(n.digest, n.Int8, n.Projected, whole)
	if store, err = feature.NewStore(folder, function, feature.Layout{Width: n.model.Width()}); err != nil {
		return nil, nil, err
	}
	if err := cmp.Or(store.Refresh(ctx), store.Compact(ctx)); err != nil {
		return nil, nil, err
	}
	features = a.releasedFeatures(function)
	for _, sum := range store.Keys() {
		if features[sum], _, err = store.Append(ctx, nil, sum); err != nil {
			return nil, nil, err
		}
	}
	return store, features, nil
}

// releasedFeatures reads those that 77ab16e has kept in a ledger, if there is one.
func (a *Album) releasedFeatures(function string) map[uint64][]float32 {
	features := map[uint64][]float32{}
	file, err := os.Open(filepath.Join(a.config.Cache, fmt.Sprintf("features-%.8x", sha256.Sum256([]byte(function)))))
	if err != nil {
		return features
	}
	defer file.Close()
	readRecords(bufio.NewReader(file), func(sum uint64, value []byte) {
		features[sum] = make([]float32, len(value)/4)
		_, _ = binary.Decode(value, binary.LittleEndian, features[sum]) // the sizes match
	})
	return features
}

// Models returns the addresses of the teacher and the reader; "" for one that is not open.
func (a *Album) Models() (teacher, reader string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.teacher.Address, a.reader.Address
}

// AwaitModels returns when the networks that are wanted are open or have failed, or when ctx ends.
func (a *Album) AwaitModels(ctx context.Context) {
	a.await(ctx, func() bool {
		pending := func(n *network) bool { return n.usable() && n.Address == "" }
		return len(a.listing.Files) == 0 || !pending(a.teacher) && !(a.settings.Words && pending(a.reader))
	})
}
