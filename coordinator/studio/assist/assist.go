// Package assist keeps guesses of boxes up to date while someone annotates a folder. It runs the networks of package prelabel in one goroutine, which
// takes the images in sight first, and turns to a correction after at most one pass of a network.
package assist

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/internal/base/plain"
	"pupil/internal/base/sleep"
	"pupil/internal/data/target"
	"pupil/internal/task/detector"
	"pupil/internal/task/prelabel"
	"pupil/internal/zoo/stock"
)

// Ahead is the number of images that get guesses before they are opened. Each takes up to 1.4 MB of the cache.
const Ahead = 500

// Config says which networks an Assistant runs.
type Config struct {
	Cache    string // a folder for their outputs
	Detector string // finds objects by words; "": OWL-ViT; album.None: there is none
	Teacher  string // whose patch features learn from the boxes, likewise; "": DINOv2
	Namer    string // tells the classes of the detector's boxes apart, likewise; "": SigLIP for OWL-ViT, and none for another
}

// Image is one to annotate or to learn from.
type Image struct {
	Sum   album.Sum
	Read  func() ([]byte, error)
	Boxes []target.Box // nil: it is not annotated
}

// Folder is what the user has done so far.
type Folder struct {
	Classes []string
	Words   bool    // the detector may run
	Images  []Image // the annotated ones by the time of their last change, the newest first; then the others
}

// Where guesses come from.
const (
	FromWords = "words"
	FromBoxes = "boxes"
)

// Status is how far an Assistant is.
type Status struct {
	Revision int            `json:"revision"` // changes when a guess may have
	Source   string         `json:"source"`   // of the guesses; "": there is nothing to go by
	Settled  bool           `json:"settled"`  // no work is left
	Progress album.Progress `json:"progress"` // of the network in use
	Download int            `json:"download"` // megabytes that it would take to get the detector and its namer; -1: there is none
	Refusal  string         `json:"refusal"`  // why the detector is of no use, other than by its guesses
	Warning  string         `json:"warning"`  // why the guesses may be worse than those of a training
	Seen     []string       `json:"seen"`     // the classes that the words have found so far
}

// Assistant is safe for concurrent use.
type Assistant struct {
	wake chan struct{}

	// These belong to the goroutine of Run:
	detector, teacher *network
	namer             *namer
	fit               *fit

	mu      sync.Mutex
	folder  Folder
	edits   int // counts the changes of folder
	open    []album.Sum
	paused  bool
	retry   bool
	status  Status
	guesses map[album.Sum]prelabel.Guess // is replaced, and never changed
	current map[album.Sum]bool           // the guesses that follow all edits, likewise; nil until there is a fit for these
}

// New returns an Assistant, which does nothing before Run.
func New(c Config) *Assistant {
	if c.Detector != "" {
		c.Namer = cmp.Or(c.Namer, album.None)
	}
	return &Assistant{
		wake:     make(chan struct{}, 1),
		detector: &network{cache: c.Cache, named: c.Detector, stock: stock.OWLViT, detects: true},
		teacher:  &network{cache: c.Cache, named: c.Teacher, stock: stock.DINOv2},
		namer:    &namer{named: c.Namer, stock: stock.SigLIP},
	}
}

// change runs a function under the lock, and wakes the goroutine.
func (a *Assistant) change(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	a.raise()
}

// raise wakes the goroutine. It needs a.mu.
func (a *Assistant) raise() {
	a.status.Settled = false
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// Set replaces the folder. Only a change of its classes or annotations takes a new fit.
func (a *Assistant) Set(f Folder) {
	same := func(m, n Image) bool {
		return m.Sum == n.Sum && (m.Boxes == nil) == (n.Boxes == nil) && slices.Equal(m.Boxes, n.Boxes)
	}
	taught := func(f Folder) []Image { // the annotated images, and a blank for the rest
		if i := slices.IndexFunc(f.Images, func(m Image) bool { return m.Boxes == nil }); i >= 0 {
			return append(f.Images[:i:i], Image{})
		}
		return f.Images
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	old := a.folder
	if a.folder = f; f.Words != old.Words || !slices.Equal(f.Classes, old.Classes) || !slices.EqualFunc(taught(f), taught(old), same) {
		a.edits, a.current = a.edits+1, nil
	} else if slices.EqualFunc(f.Images, old.Images, same) {
		return
	}
	a.raise()
}

// Open puts the images in sight first, in their order.
func (a *Assistant) Open(sums []album.Sum) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.open, sums) {
		a.open = sums
		a.raise()
	}
}

// AwaitFit returns when the source of the guesses follows all edits so far, or when ctx ends.
func (a *Assistant) AwaitFit(ctx context.Context) {
	for {
		if _, current := a.Guesses(); current != nil || sleep.For(ctx, 50*time.Millisecond) != nil {
			return
		}
	}
}

// Pause limits the networks to the first image in sight, or lifts that limit: a training needs the cores.
func (a *Assistant) Pause(paused bool) { a.change(func() { a.paused = paused }) }

// Retry tries the networks again that have failed.
func (a *Assistant) Retry() { a.change(func() { a.retry = true }) }

// Status returns the present one.
func (a *Assistant) Status() Status {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.status
}

// Guesses returns those that there are, and which of them follow all edits. The caller must not change either.
func (a *Assistant) Guesses() (guesses map[album.Sum]prelabel.Guess, current map[album.Sum]bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.guesses, a.current
}

// Run works until ctx ends.
func (a *Assistant) Run(ctx context.Context) {
	download := a.detector.download(ctx)
	if download >= 0 {
		download += max(0, a.namer.download(ctx))
	}
	a.change(func() { a.status.Download = download })
	for {
		select {
		case <-a.wake:
			for ctx.Err() == nil && a.step(ctx) {
			}
		case <-idle():
			a.detector.unload()
			a.teacher.unload()
			a.namer.unload()
		case <-ctx.Done():
			return
		}
	}
}

// step fits the guesser if the folder has changed, or else guesses some images. It reports whether there was anything to do.
func (a *Assistant) step(ctx context.Context) (worked bool) {
	a.mu.Lock()
	folder, edits, open, paused := a.folder, a.edits, a.open, a.paused
	if a.retry {
		a.retry, a.fit, a.detector.failure, a.teacher.failure, a.namer.failure = false, nil, nil, nil, nil
	}
	a.mu.Unlock()

	if a.fit == nil || a.fit.edits != edits {
		a.fit = a.refit(ctx, folder, edits)
		return true
	}
	f, wanted := a.fit, waiting(folder, open)
	if due, first := wanted, cmp.Or(open...); f.guesser != nil {
		if paused {
			due = slices.DeleteFunc(slices.Clone(wanted), func(m Image) bool { return m.Sum != first && !(slices.Contains(open, m.Sum) && f.network.has(m)) })
		}
		var err error
		if worked, err = f.guessSome(ctx, due, first); errors.Is(err, detector.ErrNamer) {
			a.fit = nil
			return true
		} else if err != nil {
			f.network.failure, a.fit = err, nil // the other network may do
			return true
		}
	}
	a.publish(f, wanted, !worked)
	return worked
}

// waiting returns the images that are to have guesses: those in sight, and then the first of the others.
func waiting(f Folder, open []album.Sum) []Image {
	var first, others []Image
	for _, m := range f.Images {
		if m.Boxes == nil && slices.Contains(open, m.Sum) {
			first = append(first, m)
		} else if m.Boxes == nil && len(others) < Ahead {
			others = append(others, m)
		}
	}
	slices.SortStableFunc(first, func(m, n Image) int { return slices.Index(open, m.Sum) - slices.Index(open, n.Sum) })
	return append(first, others...)
}

// publish shows the guesses of a fit. Images that the fit has not reached keep their earlier guesses, unless the classes have changed.
func (a *Assistant) publish(f *fit, wanted []Image, finished bool) {
	guesses, current := map[album.Sum]prelabel.Guess{}, map[album.Sum]bool{}
	progress, seen := album.Progress{Stage: album.Idle}, []string{}
	if f.guesser != nil {
		earlier, _ := a.Guesses()
		progress = album.Progress{Name: f.network.name(), Stage: album.Done, Total: len(wanted)}
		for _, m := range wanted {
			if g, ok := earlier[m.Sum]; ok && !slices.ContainsFunc(slices.Concat(g.Boxes, g.Faint), func(b prelabel.Box) bool { return !slices.Contains(f.classes, b.Class) }) {
				guesses[m.Sum] = g
			}
			if _, done := f.found[m.Sum]; done || f.network.has(m) {
				progress.Done++
			}
		}
		sums := slices.Collect(maps.Keys(f.found))
		for i, g := range f.guesser.Judge(pick(f.found, sums)) {
			guesses[sums[i]], current[sums[i]] = g, true
		}
		if words, ok := f.guesser.(prelabel.Words); ok {
			seen = append(seen, words.Seen(pick(f.found, sums))...)
		}
		if progress.Done < progress.Total {
			progress.Stage = map[bool]string{false: album.Looking, true: album.Paused}[finished]
		}
	} else if err := cmp.Or(a.teacher.failure, a.detector.failure); err != nil {
		progress.Stage, progress.Error = album.Failed, plain.Short(err.Error())
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	s := &a.status
	if !finished || s.Source != f.source || len(a.current) != len(current) || len(a.guesses) != len(guesses) {
		s.Revision++
	}
	s.Source, s.Progress, s.Refusal, s.Seen, s.Settled = f.source, progress, f.refusal, seen, finished && len(a.wake) == 0
	if a.guesses, s.Warning = guesses, f.warning; f.edits == a.edits {
		a.current = current
	}
	if a.detector.address != "" {
		s.Download = 0
	}
}

// report shows what a network is doing for a fit.
func (a *Assistant) report(p album.Progress) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.status.Progress = p
}

func pick[V any](m map[album.Sum]V, sums []album.Sum) (values []V) {
	for _, sum := range sums {
		values = append(values, m[sum])
	}
	return values
}
