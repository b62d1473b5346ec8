package serve

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"pupil/internal/model"
	"pupil/internal/model/gallery"
	"pupil/internal/task/labelstudio"
)

// Server answers requests with one student.
type Server struct {
	config   Config
	model    *model.Model
	served   atomic.Pointer[served]
	engines  []*model.Engine // of the batch workers
	batcher  batcher
	teacher  *teacher      // nil: the model is no cascade
	slots    chan struct{} // of requests
	held     atomic.Int64  // bytes of requests that have come
	decoders chan struct{} // of images that are decoded
	memory   memory
	tokens   atomic.Pointer[map[[sha256.Size]byte]bool]
	studio   *labelstudio.Client // nil: the server is no backend
	metrics  *metrics
	logger   *slog.Logger
	ready    atomic.Bool
	watched  atomic.Bool  // somebody has asked whether it is ready
	warned   atomic.Bool  // of classes that Label Studio lacks
	started  int64        // begins the names of requests
	numbers  atomic.Int64 // ends them

	successors chan *Server // see HandOver
}

// New prepares a server: it makes the networks of all workers. classifier and g may be nil; a gallery must be ready.
func New(m *model.Model, classifier *model.Classifier, g *gallery.Gallery, c Config) (*Server, error) {
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("serve: %w", err)
	}
	s := &Server{
		config: c, model: m, slots: make(chan struct{}, c.Requests), metrics: newMetrics(), decoders: make(chan struct{}, c.Threads),
		logger: c.Logger, started: time.Now().UnixMilli(), successors: make(chan *Server),
	}
	if c.LabelStudio != "" {
		s.studio, _ = labelstudio.NewClient(c.LabelStudio, c.LabelStudioToken, c.LabelStudioImages) // Validate has tried
	}
	if err := s.openTeacher(classifier); err != nil {
		return nil, fmt.Errorf("the cascade's teacher: %w", err)
	}
	if err := errors.Join(s.Replace(classifier, g), s.SetTokens(c.Tokens)); err != nil {
		return nil, err
	}
	s.metrics.addStages(classifier)
	s.metrics.addSiteShift(func() float64 { return s.served.Load().site.shift() })
	if s.logger == nil {
		s.logger = slog.New(slog.DiscardHandler)
	}
	for range c.Threads {
		e, err := m.NewEngine(c.Batch)
		if err != nil {
			return nil, err
		}
		s.engines = append(s.engines, e)
		if err := e.WarmQuick(classifier); err != nil {
			return nil, err
		}
	}
	s.batcher = batcher{
		queue: make(chan *ticket, c.Requests*c.Images), size: s.engines[0].Batch(), delay: c.Delay, compute: s.compute,
		worked: func(images int) { s.metrics.batch.Observe(float64(images)) },
	}
	return s, nil
}

// compute answers a batch. The faces of a photograph make batches of their own.
func (s *Server) compute(worker int, batch []*ticket) {
	var whole, searched []*ticket
	for _, t := range batch {
		if t.faces == nil {
			whole = append(whole, t)
		} else {
			searched = append(searched, t)
		}
	}
	if len(whole) > 0 {
		s.together(worker, whole)
	}
	for _, t := range searched {
		s.together(worker, []*ticket{t})
	}
}

// together answers tickets in one run of an engine.
func (s *Server) together(worker int, batch []*ticket) {
	inputs, encoded := make([]model.Input, len(batch)), make([][]byte, len(batch))
	for i, t := range batch {
		inputs[i], encoded[i] = t.input, t.input.Encoded()
	}
	done, _ := s.memory.decoding(context.WithoutCancel(batch[0].ctx), encoded...) // which only a context's end fails
	defer done()
	results, err := s.engines[worker].Run(batch[0].ctx, inputs)
	if err != nil && batch[0].ctx.Err() == nil {
		s.logger.Error("a batch failed", "images", len(batch), "err", err)
	}
	for i, t := range batch {
		a := answer{Result: results[i], err: err}
		if err == nil && a.Dense != nil && t.predictor != nil { // a map is too large to wait for the other images of its request
			a = answer{Pooled: a.Pooled, prediction: t.predictor.Predict(a.Result)}
		}
		t.done <- a
	}
}
