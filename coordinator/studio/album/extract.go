package album

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/base/plain"
	"pupil/internal/base/system"
	"pupil/internal/teach/extract"
)

// The images of a round. The first rounds are short, so that there is soon something to show.
const (
	firstRound   = 48
	longestRound = 512
)

// extractor is the state of the goroutine that extracts features.
type extractor struct {
	*Album
	ledger *ledger // of the images, by their stamps; nil: it cannot be written
}

func (a *Album) extractLoop(ctx context.Context) {
	l := extractor{Album: a}
	l.begin(ctx)
	defer func() { l.ledger.close() }()
	for a.toExtract.wait(ctx) {
		for ctx.Err() == nil && l.round(ctx) {
		}
		if a.teacher.model != nil || a.reader.model != nil {
			a.teacher.model, a.reader.model = nil, nil
			debug.FreeOSMemory()
		}
	}
}

// begin reads what earlier runs have stored.
func (l *extractor) begin(ctx context.Context) {
	images := map[uint64]*content{}
	var err error
	l.ledger, err = openLedger(filepath.Join(l.config.Cache, "pictures"), func(stamp uint64, value []byte) {
		if p := decodeContent(value); p != nil {
			images[stamp] = p
		}
	})
	if err != nil {
		l.config.Logger.Warn("the images will be read again next time", "err", err)
	}
	teacher, reader := l.teacher.stock.Cached(ctx), l.reader.stock.Cached(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.images, l.teacher.cached, l.reader.cached = images, teacher, reader
	l.begun = true
	l.seen()
	l.publish()
}

// round runs each network on some images, and reports whether there was anything to do.
func (l *extractor) round(life context.Context) (worked bool) {
	ctx, cancel := context.WithCancel(life)
	defer cancel()
	l.mu.Lock()
	l.interrupt = cancel
	var wanted []*network
	for _, n := range []*network{l.teacher, l.reader} {
		if n.usable() && len(l.listing.Files) > 0 && (n == l.teacher || l.settings.Words) {
			wanted = append(wanted, n)
		}
	}
	files, marked := l.listing.Files, len(l.settings.Test)+len(l.settings.Known) > 0
	l.mu.Unlock()
	if marked { // test images and new ones are to be known before their turn
		_, _ = l.Identify(ctx, files) // it fails only when ctx ends
	}
	if len(wanted) == 0 { // pixels still show duplicates and broken files
		batch := l.batch(func(f File) bool { return l.images[f.stamp] == nil })
		return len(l.prepare(ctx, batch)) > 0
	}
	for _, n := range wanted {
		some, err := l.extract(ctx, n)
		worked = worked || some || err != nil
		l.mu.Lock()
		if err != nil && ctx.Err() == nil {
			n.failure = plain.Short(err.Error())
		}
		l.publish()
		l.mu.Unlock()
	}
	return worked
}

// extract is a network's part of a round.
func (l *extractor) extract(ctx context.Context, n *network) (worked bool, err error) {
	if n.Address == "" {
		if err := l.open(ctx, n); err != nil {
			return false, err
		}
	}
	if n.features == nil {
		if err := l.load(ctx, n); err != nil {
			return false, err
		}
	}
	batch := l.prepare(ctx, l.batch(func(f File) bool { return l.lacks(n, f) }))
	worked, sent := len(batch) > 0, map[uint64]bool{}
	batch = slices.DeleteFunc(batch, func(p prepared) bool {
		known := p.data == nil || n.features[p.sum] != nil || sent[p.sum]
		sent[p.sum] = true
		return known
	})
	if len(batch) == 0 {
		return worked, nil
	}
	if n.model == nil {
		if n.model, err = extract.Open(ctx, n.Spec); err != nil {
			return true, err
		}
	}
	err = n.model.Each(ctx, len(batch), func(i int) ([]byte, error) { return batch[i].data, nil }, func(i int, features []float32) {
		n.store.Add(batch[i].sum, features)
		l.mu.Lock()
		defer l.mu.Unlock()
		n.features[batch[i].sum] = slices.Clone(features)
		l.seen()
	})
	return true, cmp.Or(err, n.store.Flush(context.WithoutCancel(ctx)))
}

// batch chooses among the files that need work, by a test that runs under a.mu: test images and labelled ones first, and otherwise at random, so that
// what has been seen stands for the whole.
func (l *extractor) batch(needs func(File) bool) (files []File) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.paused {
		return nil
	}
	var test []File
	for _, f := range l.listing.Files {
		switch {
		case !needs(f):
		case l.settings.Test.Has(l.sumOf(f)):
			test = append(test, f)
		default:
			files = append(files, f)
		}
	}
	order := func(f File) uint64 {
		if f.label >= 0 && f.stamp%4 > 0 { // some of them wait, or a large labelled part would hide the rest
			return f.stamp / 16
		}
		return f.stamp
	}
	slices.SortFunc(files, func(a, b File) int { return cmp.Compare(order(a), order(b)) })
	files = append(test, files...)
	return files[:min(len(files), max(firstRound, len(l.listing.Files)-len(files)), longestRound)]
}

// prepared is an image as networks get it. data is nil if it cannot be read.
type prepared struct {
	sum  uint64
	data []byte
}

// prepare reads files, and notes what it learns of them.
func (l *extractor) prepare(ctx context.Context, files []File) []prepared {
	out := make([]prepared, len(files))
	var group errgroup.Group
	group.SetLimit(system.Threads())
	for i, f := range files {
		group.Go(func() error {
			if ctx.Err() != nil {
				return nil
			}
			p, data, err := l.read(ctx, f)
			switch {
			case err == nil:
				out[i] = prepared{p.sum, data}
				l.note(f, p)
			case ctx.Err() != nil:
			case l.moved(f):
				return err
			default:
				l.note(f, &content{fault: plain.Short(reason(err))})
			}
			return nil
		})
	}
	if group.Wait() != nil && l.Refresh() != nil { // a listing that stays out of date would give the same batch for ever
		return nil
	}
	return out
}

// moved reports whether a file has left its place since it was listed.
func (l *extractor) moved(f File) bool {
	_, err := os.Lstat(filepath.Join(l.config.Pictures, f.Class, filepath.FromSlash(f.Name)))
	return errors.Is(err, fs.ErrNotExist)
}

// reason is an error without the file's path, which the user sees anyway.
func reason(err error) string {
	if at, ok := errors.AsType[*fs.PathError](err); ok {
		err = at.Err
	}
	return err.Error()
}

// note stores what is known of a file. Faults are not written down, since some pass.
func (l *extractor) note(f File, p *content) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if known := l.images[f.stamp]; known != nil && known.sum == p.sum && known.fault == p.fault {
		return
	}
	l.images[f.stamp] = p
	l.seen()
	if p.fault != "" || l.ledger == nil {
		return
	}
	value, err := p.encode()
	if err == nil {
		err = l.ledger.append(f.stamp, value)
	}
	if err != nil {
		l.config.Logger.Warn("the images will be read again next time", "err", err)
		l.ledger.close()
		l.ledger = nil
	}
}
