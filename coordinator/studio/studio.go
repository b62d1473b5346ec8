package studio

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"pupil/coordinator/studio/album"
	"pupil/coordinator/studio/assist"
	"pupil/internal/task"
)

// Config says what a Studio needs.
type Config struct {
	Version string   // of this build
	Worker  string   // the worker's executable
	Cluster *Cluster // nil: trainings run on this machine
	Logger  *slog.Logger

	// Networks, as `pupil init` takes them, or "none"; "": the usual one from the Hugging Face hub.
	Teacher string
	Reader  string // which sorts and finds images by words
	Start   string // the student's first weights

	Detector string // which finds objects by words
}

// Studio works on a project: it unpacks what was brought, trains, and answers the page.
type Studio struct {
	config  Config
	project *Project
	album   *album.Album

	// Of a project with boxes:
	assistant   *assist.Assistant
	annotations atomic.Pointer[annotations]
	detected    map[string]task.Prediction // by student and test image; scoring guards it
	life        context.Context
	end         context.CancelFunc
	close       chan struct{} // closed when the studio shall end
	running     sync.WaitGroup
	arrived     chan struct{} // an archive is here

	mu        sync.Mutex
	now       *Training // nil: none is under way
	stop      chan struct{}
	cancel    context.CancelFunc
	unpacking []Unpacking

	settling, ordering, scoring, reading, choosing sync.Mutex // held by settle, classOrder, the scores, refresh and whatever writes to a finished model

	operated   map[int]*operated // by training; scoring guards it
	calibrated map[string]string // the images that a model's folder was last calibrated on; choosing guards it
	tuned      atomic.Int64      // as in State

	trying   chan struct{} // one at a time
	thumbs   thumbnails
	facts    exportFacts
	uploaded atomic.Bool // since the album has read the folder
}

// The stages of a training.
const (
	stagePreparing  = "preparing" // the job is made
	stageTraining   = "training"
	stageEvaluating = "judging" // it is over, and the student is evaluated
	stageFailed     = "failed"
)

// Training is one that is under way, or has failed.
type Training struct {
	Number     int       `json:"number"`
	Stage      string    `json:"stage"`
	Doing      string    `json:"doing"` // in words, while it is prepared
	Done       int       `json:"done"`  // of that
	Total      int       `json:"total"`
	Unit       string    `json:"unit"` // of these two, in the plural
	Step       int       `json:"step"`
	Steps      int       `json:"steps"`
	Left       float64   `json:"left"`       // seconds of training
	Measure    string    `json:"measure"`    // which images the curve is measured on
	Accuracies []Point   `json:"accuracies"` // or for boxes the AP50
	Samples    []Answer  `json:"samples"`    // some of these, with what the student says so far
	Notices    []string  `json:"notices"`
	Error      string    `json:"error"`
	Stopping   bool      `json:"stopping"`
	Begun      time.Time `json:"begun"` // in this start
}

// Point is an accuracy at a step.
type Point struct {
	Step     int     `json:"step"`
	Accuracy float64 `json:"accuracy"`
}

// New opens a studio on a project, and continues with what was under way.
func New(p *Project, c Config) (*Studio, error) {
	life, end := context.WithCancel(context.Background())
	s := &Studio{
		config: c, project: p, life: life, end: end, close: make(chan struct{}), arrived: make(chan struct{}, 1), trying: make(chan struct{}, 1),
		assistant: assist.New(assist.Config{Cache: p.path(cacheFolder), Detector: c.Detector, Teacher: c.Teacher, Namer: c.Reader}),
		detected:  map[string]task.Prediction{}, operated: map[int]*operated{}, calibrated: map[string]string{},
	}
	s.annotations.Store(&annotations{})
	choices, err := p.Choices()
	if err == nil {
		err = s.openAlbum()
	}
	if err != nil {
		end()
		return nil, err
	}
	s.arrived <- struct{}{}
	s.running.Go(s.unpackAll)
	s.running.Go(s.runAlbum)
	if choices.Wanted > 0 && !p.finished(choices.Wanted) {
		s.mu.Lock()
		s.begin(choices.Wanted)
		s.mu.Unlock()
	}
	return s, nil
}

func (s *Studio) openAlbum() error {
	p, c := s.project, s.config
	settings, err := p.settings(s.life)
	if err != nil {
		return err
	}
	s.album, err = album.Open(album.Config{
		Pictures: p.path(imagesFolder), Cache: p.path(cacheFolder), Teacher: c.Teacher, Reader: c.Reader, Logger: c.Logger,
		Renamed: func(class, name string) {
			if err := p.renamedOutside(class, name); err != nil {
				c.Logger.Error("rename a class of the students", "err", err)
			}
		},
	}, settings)
	if err != nil {
		return err
	}
	return s.refresh()
}

// runAlbum ends as soon as the studio shall: unlike a training, it has nothing to save.
func (s *Studio) runAlbum() {
	ctx, cancel := context.WithCancel(s.life)
	defer cancel()
	s.running.Go(func() {
		<-s.close
		cancel()
	})
	s.running.Go(func() { s.assistant.Run(ctx) })
	s.album.Run(ctx)
}

// Close ends the studio. A training saves what it has, and continues when the project is opened again; the end of ctx ends it at once.
func (s *Studio) Close(ctx context.Context) {
	close(s.close)
	done := make(chan struct{})
	go func() {
		s.running.Wait()
		close(done)
	}()
	s.mu.Lock()
	if s.now == nil || s.now.Stage != stageTraining {
		s.end()
	}
	s.mu.Unlock()
	select {
	case <-done:
	case <-ctx.Done():
	}
	s.end()
	<-done
}

// closing says whether the studio shall end.
func (s *Studio) closing() bool {
	select {
	case <-s.close:
		return true
	default:
		return false
	}
}

// unpackAll unpacks archives as they come, one after the other.
func (s *Studio) unpackAll() {
	for {
		select {
		case <-s.arrived:
		case <-s.close:
			return
		}
		waiting, err := s.project.waiting()
		for _, folder := range waiting {
			s.mu.Lock()
			at := len(s.unpacking)
			s.unpacking = append(s.unpacking, Unpacking{})
			s.mu.Unlock()
			if e := s.project.unpack(s.life, folder, func(u Unpacking) {
				u.LeftOut, u.Fates = slices.Clone(u.LeftOut), maps.Clone(u.Fates)
				s.mu.Lock()
				defer s.mu.Unlock()
				s.unpacking[at] = u
				s.uploaded.Store(true)
			}); err == nil {
				err = e
			}
			if s.closing() {
				return
			}
		}
		if err != nil {
			s.config.Logger.Error("unpack the upload", "err", err)
		}
	}
}
