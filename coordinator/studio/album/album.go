package album

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"pupil/coordinator/studio/sorter"
	"pupil/internal/data/assisted"
	"pupil/internal/zoo/stock"
)

// None is the address of no model.
const None = "none"

// Config says what an Album shows, and with which networks.
type Config struct {
	Pictures string // the folder
	Cache    string // a folder for what is computed; it may be deleted at any time between runs
	Teacher  string // as lookup.Open takes it, or None; "": DINOv2
	Reader   string // a model with a text tower, likewise; "": SigLIP
	Logger   *slog.Logger

	Renamed func(class, name string) // is told of a class whose folder has got another name; may be nil
}

// Settings are what the user has decided.
type Settings struct {
	Words     bool                // the reader sees the images, so that words can sort and find them
	About     string              // what kind of things the classes are
	Dismissed map[string][]string // the sums of images that are fine, by the kind of finding that is not to be shown for them
	Off       bool                // neither network runs, because the labels are not classes
	Test      TestSet
	Assisted  assisted.Record
	Known     map[Sum]string // the images when the student in use was trained, with their folders if known; nil: there is no student
}

// Album is safe for concurrent use.
type Album struct {
	config                      Config
	toExtract, toSort, toReview signal // wake the goroutines
	scanning                    sync.Mutex
	describing                  sync.Mutex

	mu       sync.Mutex
	listing  *Listing
	listed   time.Time
	listTook time.Duration
	settings Settings
	paused   bool
	reserved func(Sum) bool // see Reserve; nil: no image is

	edits       int // counts changes of the listing and the settings
	extractions int // counts new features
	revision    int // counts changes of what boards show
	changed     chan struct{}

	images          map[uint64]*content // by stamp
	hashed          map[uint64]Sum      // likewise, ahead of images
	begun           bool                // images has what earlier runs have stored
	teacher, reader *network
	texts           map[string][]float32 // the reader's embeddings
	sorted          *sorted
	reviewed        *reviewed
	interrupt       context.CancelFunc // ends the round of extraction that is under way
	outdate         context.CancelFunc // likewise the review
}

// signal wakes a goroutine, once for any number of calls.
type signal chan struct{}

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

func (s signal) wait(ctx context.Context) bool {
	select {
	case <-s:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Open lists the folder. Everything else waits for Run.
func Open(c Config, s Settings) (*Album, error) {
	a := &Album{
		config: c, settings: s,
		toExtract: make(signal, 1), toSort: make(signal, 1), toReview: make(signal, 1),
		listing: &Listing{}, changed: make(chan struct{}), images: map[uint64]*content{}, texts: map[string][]float32{},
		teacher: newNetwork(c.Teacher, stock.DINOv2), reader: newNetwork(c.Reader, stock.SigLIP), sorted: &sorted{}, reviewed: &reviewed{},
		interrupt: func() {}, outdate: func() {}, hashed: map[uint64]Sum{},
	}
	a.teacher.off, a.reader.off = s.Off, s.Off
	return a, a.Refresh()
}

// Run works until ctx ends.
func (a *Album) Run(ctx context.Context) {
	var all sync.WaitGroup
	for _, loop := range []func(context.Context){a.extractLoop, a.sortLoop, a.reviewLoop} {
		all.Go(func() { loop(ctx) })
	}
	all.Wait()
}

// Listing is the folder as it was last read.
func (a *Album) Listing() *Listing {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.listing
}

// Stale reports whether it is time to look for changes from outside. A large folder is read less often.
func (a *Album) Stale() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.listed) > max(time.Second/2, 20*a.listTook)
}

// Refresh reads the folder again.
func (a *Album) Refresh() error {
	a.scanning.Lock()
	defer a.scanning.Unlock()
	began, before := time.Now(), a.Listing()
	l, err := List(a.config.Pictures)
	if err != nil {
		return err
	}
	same := l.equal(before)
	if a.config.Renamed != nil && !slices.Equal(l.Classes, before.Classes) {
		for class, name := range l.renamed(before) {
			a.config.Renamed(class, name)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.listed, a.listTook = time.Now(), time.Since(began)
	if !same {
		a.listing = l
		a.edited()
	}
	return nil
}

// Revision changes whenever a board may have.
func (a *Album) Revision() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.revision
}

// Set replaces the settings.
func (a *Album) Set(s Settings) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s.Words != a.settings.Words || s.Off != a.settings.Off {
		a.interrupt()
	}
	a.settings, a.teacher.off, a.reader.off = s, s.Off, s.Off
	a.edited()
}

// Pause stops the networks, or lets them continue: a training needs the cores.
func (a *Album) Pause(paused bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.paused = paused
	if paused {
		a.interrupt()
	}
	a.toExtract.raise()
}

// Retry tries the networks again that have failed.
func (a *Album) Retry() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.teacher.failure, a.reader.failure = "", ""
	a.edited()
}

// edited, seen and publish need a.mu.
func (a *Album) edited() {
	a.edits++
	a.outdate()
	a.toExtract.raise()
	a.toSort.raise()
	a.publish()
}

func (a *Album) seen() {
	a.extractions++
	a.toSort.raise()
}

func (a *Album) publish() {
	a.revision++
	close(a.changed)
	a.changed = make(chan struct{})
}

// await returns when a condition holds, which it tests under a.mu, or when ctx ends.
func (a *Album) await(ctx context.Context, holds func() bool) {
	for ctx.Err() == nil {
		a.mu.Lock()
		done, changed := holds(), a.changed
		a.mu.Unlock()
		if done {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// Settle returns when the guesses have followed all changes so far, or when ctx ends.
func (a *Album) Settle(ctx context.Context) {
	a.await(ctx, func() bool { return a.sorted.edits == a.edits })
}

// Finish returns when there is no work left, or when ctx ends.
func (a *Album) Finish(ctx context.Context) { a.await(ctx, a.finished) }

// finished needs a.mu.
func (a *Album) finished() bool {
	for _, result := range [][2]int{{a.sorted.edits, a.sorted.extractions}, {a.reviewed.edits, a.reviewed.extractions}} {
		if result != [2]int{a.edits, a.extractions} {
			return false
		}
	}
	read := a.paused || !slices.ContainsFunc(a.listing.Files, func(f File) bool { return a.images[f.stamp] == nil })
	return read && !a.progress(a.teacher, true).busy() && !a.progress(a.reader, a.settings.Words).busy()
}

// Status is how far an album is.
type Status struct {
	Revision int  `json:"revision"` // changes when a board may have
	Settled  bool `json:"settled"`  // guesses and findings are those of the folder as it is
	Pictures int  `json:"pictures"`
	Unsorted int  `json:"unsorted"`

	Teacher Progress `json:"teacher"`
	Reader  Progress `json:"reader"`

	Guesses    map[string]int   `json:"guesses"`     // unsorted images, by the class that they are taken for
	ByWords    bool             `json:"by_words"`    // the names of the classes have a part in the guesses
	WordsError string           `json:"words_error"` // why they cannot
	OpenGroups int              `json:"open_groups"` // groups without any label, if so many images are in them that classes may be missing
	Estimate   *sorter.Estimate `json:"estimate"`    // nil: too few labels
	InSeries   bool             `json:"in_series"`   // the images come in series, so new scenes are harder

	Findings map[string]int `json:"findings"` // by the name of their board
	Twins    [][2]string    `json:"twins"`    // classes that may be one

	Test TestStatus `json:"test"` // its images count in none of the above
}

// Status returns the present one.
func (a *Album) Status() Status {
	a.mu.Lock()
	defer a.mu.Unlock()
	v, pool := a.view(), a.pool()
	s := Status{
		Revision: a.revision, Settled: a.finished(), Pictures: len(pool.Files), Teacher: a.progress(a.teacher, true), Reader: a.progress(a.reader, a.settings.Words),
		Guesses: map[string]int{}, ByWords: a.sorted.byWords, WordsError: a.sorted.wordsError, OpenGroups: a.sorted.openGroups, Estimate: a.sorted.estimate,
		InSeries: a.reviewed.inSeries, Findings: map[string]int{}, Twins: a.reviewed.twins, Test: v.testStatus(),
	}
	for _, f := range pool.Files {
		if f.label < 0 {
			s.Unsorted++
			if v.verdict(f).guess != "" {
				s.Guesses[v.verdict(f).guess]++
			}
		}
	}
	for name, sections := range v.findings() {
		for _, section := range sections {
			s.Findings[name] += len(section.Pictures)
		}
	}
	return s
}
