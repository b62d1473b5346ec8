package album

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"path/filepath"

	"pupil/internal/kernel/transformer"
	"pupil/internal/models/stock"
	"pupil/internal/ops/workercmd"
)

// network is the teacher or the reader, with what it has seen. Album.mu guards its fields, but for the ledger, which is the look's.
type network struct {
	override string      // by the user; "": stock
	stock    stock.Model // the default

	workercmd.Network        // Address is "" until it is open
	digest            string // of its weights
	cached            bool   // the stock model needs no download
	fetched, size     int64  // bytes of a download
	failure           string

	features map[uint64][]float32 // by the images' sums; nil: not loaded
	ledger   *ledger
}

func newNetwork(given string, usual stock.Model) *network {
	return &network{override: given, stock: usual}
}

// usable reports whether the network can look at images, now or after a download.
func (n *network) usable() bool { return n.override != None && n.failure == "" }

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
	case n.override == None:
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

// lacks reports whether a network has yet to look at a file. It needs a.mu.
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
	how := workercmd.Network{Address: cmp.Or(found.Pinned(), n.override), Int8: n.override == "" && transformer.QuantizingPays()} // as init has it
	if n == a.reader {
		described, err := a.worker.Describe(ctx, how.Address, nil)
		if err != nil {
			return err
		}
		how.Projected = described.Projected
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	n.Network, n.digest, n.cached = how, found.Digest, true
	return nil
}

// load reads the features that a network has computed with images that are cropped, or seen whole.
func (a *Album) load(n *network, whole bool) error {
	key := sha256.Sum256(fmt.Append(nil, n.digest, n.Int8, n.Projected, whole))
	features := map[uint64][]float32{}
	ledger, err := openLedger(filepath.Join(a.config.Cache, fmt.Sprintf("features-%x", key[:8])), func(sum uint64, value []byte) {
		row := make([]float32, len(value)/4)
		for i := range row {
			row[i] = math.Float32frombits(binary.LittleEndian.Uint32(value[4*i:]))
		}
		features[sum] = row
	})
	if err != nil {
		return err
	}
	n.ledger.close()
	a.mu.Lock()
	defer a.mu.Unlock()
	n.features, n.ledger, n.Whole = features, ledger, whole
	a.seen()
	return nil
}

// keep stores an image's features.
func (a *Album) keep(n *network, sum uint64, features []float32) error {
	a.mu.Lock()
	n.features[sum] = features
	a.seen()
	a.mu.Unlock()
	value, err := binary.Append(nil, binary.LittleEndian, features)
	if err != nil {
		return err
	}
	return n.ledger.append(sum, value)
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
