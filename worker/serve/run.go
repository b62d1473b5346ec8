package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"
)

// shift is the time in which one server answers.
type shift struct {
	*Server
	handler  http.Handler
	requests sync.WaitGroup // that it has begun
	workers  sync.WaitGroup
	stop     context.CancelFunc // of the workers
}

// begin starts the server's workers, which outlast ctx.
func (s *Server) begin(ctx context.Context) *shift {
	h := &shift{Server: s, handler: s.Handler()}
	ctx, h.stop = context.WithCancel(context.WithoutCancel(ctx))
	for i := range s.engines {
		h.workers.Go(func() { s.batcher.run(ctx, i) })
	}
	if s.teacher != nil {
		for _, e := range s.teacher.engines {
			h.workers.Go(func() { s.teach(ctx, e) })
		}
	}
	s.ready.Store(true)
	return h
}

// end stops the workers, and frees their networks.
func (h *shift) end() {
	h.ready.Store(false)
	h.stop()
	h.workers.Wait()
	for _, e := range h.engines {
		e.Close()
	}
}

// rota gives each request to the shift that is on duty.
type rota struct {
	mu     sync.RWMutex
	onDuty *shift
}

func (r *rota) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.RLock()
	h := r.onDuty
	h.requests.Add(1)
	r.mu.RUnlock()
	defer h.requests.Done()
	h.handler.ServeHTTP(w, request)
}

// relieve puts another shift on duty, and returns the one that still has its requests to finish.
func (r *rota) relieve(next *shift) (last *shift) {
	r.mu.Lock()
	defer r.mu.Unlock()
	last, r.onDuty = r.onDuty, next
	next.watched.Store(last.watched.Load())
	return last
}

// HandOver lets another server answer all further requests of this one's Run, on the same connections. Those that have begun are finished by the model
// that began them. It returns false if ctx ends first.
func (s *Server) HandOver(ctx context.Context, next *Server) bool {
	select {
	case s.successors <- next:
		return true
	case <-ctx.Done():
		return false
	}
}

// Run serves a listener until ctx ends, and closes it.
func (s *Server) Run(ctx context.Context, l net.Listener) error {
	r := &rota{onDuty: s.begin(ctx)}
	web := &http.Server{
		Handler:           r,
		ReadHeaderTimeout: s.config.Timeout,
		WriteTimeout:      2*s.config.Timeout + time.Second, // it starts when the header has been read, and afresh while the body comes
		IdleTimeout:       time.Minute,
		MaxHeaderBytes:    16 << 10,
		ErrorLog:          slog.NewLogLogger(s.logger.Handler(), slog.LevelDebug),
	}
	served := make(chan error, 1)
	go func() { served <- web.Serve(l) }()
	var leaving sync.WaitGroup
	defer leaving.Wait()
	defer func() { r.onDuty.end() }()
	for {
		select {
		case next := <-s.successors:
			last := r.relieve(next.begin(ctx))
			leaving.Go(func() {
				last.requests.Wait()
				last.end()
			})
		case <-ctx.Done():
			return r.onDuty.drain(context.WithoutCancel(ctx), web, served)
		case err := <-served:
			return errors.Join(err, web.Close())
		}
	}
}

// drain ends a web server, whose result comes on served. It is then not ready any more, takes no new connection, and has Config.Drain to answer what has
// begun. Where somebody asks whether it is ready, it first continues for half of that, so that nobody is sent to it any more when it ends.
func (s *Server) drain(ctx context.Context, web *http.Server, served chan error) error {
	if s.ready.Store(false); s.watched.Load() {
		s.logger.Info("no longer ready; still serving for a short time", "for", s.config.Drain/2)
		select {
		case <-time.After(s.config.Drain / 2):
		case err := <-served:
			served <- err
		}
	}
	s.logger.Info("shutting down: finishing the requests in progress", "for", s.config.Drain)
	if s.teacher != nil { // the student's answer is better than none
		defer time.AfterFunc(s.config.Drain/2, func() { close(s.teacher.closing) }).Stop()
	}
	ctx, cancel := context.WithTimeout(ctx, s.config.Drain)
	defer cancel()
	err := web.Shutdown(ctx)
	if err != nil {
		err = fmt.Errorf("some requests were not answered within %s: %w", s.config.Drain, errors.Join(err, web.Close()))
	}
	<-served
	return err
}
