package student

import (
	"context"
	"errors"
	"sync"

	"pupil/internal/model"
)

// ErrClosed is the error of a model that has been closed.
var ErrClosed = errors.New("the model is closed")

// engine has the memory in which one image at a time is computed.
type engine struct {
	student *model.Engine
	teacher *model.Consultant // nil: the model is no cascade
}

func (m *Model) newEngine() (e engine, err error) {
	if e.student, err = m.network.NewEngine(1); err == nil && m.cascade() != nil {
		e.teacher, err = m.cascade().NewConsultant(m.network, nil)
	}
	if err == nil && m.predictor != nil {
		err = e.student.WarmQuick(m.predictor.Classifier)
	}
	if err != nil {
		e.close()
	}
	return e, err
}

// cascade is nil unless the model has a teacher.
func (m *Model) cascade() *model.Cascade {
	if m.predictor == nil {
		return nil
	}
	return m.predictor.Classifier.Cascade()
}

func (e engine) close() {
	if e.student != nil {
		e.student.Close()
	}
	if e.teacher != nil {
		e.teacher.Close()
	}
}

// pool lends engines. It makes them as they are needed, so a program with one goroutine has only one.
type pool struct {
	build  func() (engine, error)
	turns  chan struct{} // has an element for each engine that is lent
	closed chan struct{}
	once   sync.Once

	mu   sync.Mutex
	idle []engine
}

// newPool makes the first engine at once, so that a network that cannot run is refused when it is opened.
func newPool(size int, build func() (engine, error)) (*pool, error) {
	first, err := build()
	return &pool{build: build, turns: make(chan struct{}, size), closed: make(chan struct{}), idle: []engine{first}}, err
}

// use waits for an engine, and lends it to work.
func (p *pool) use(ctx context.Context, work func(engine) error) error {
	select {
	case p.turns <- struct{}{}:
		defer func() { <-p.turns }()
	case <-p.closed:
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	e, err := p.take()
	if err != nil {
		return err
	}
	defer p.put(e)
	return work(e)
}

func (p *pool) take() (engine, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.idle) - 1
	if last < 0 {
		return p.build()
	}
	e := p.idle[last]
	p.idle = p.idle[:last]
	return e, nil
}

func (p *pool) put(e engine) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.idle = append(p.idle, e)
}

// close takes every turn for good, and then releases the engines.
func (p *pool) close() {
	p.once.Do(func() {
		close(p.closed)
		for range cap(p.turns) {
			p.turns <- struct{}{}
		}
		for _, e := range p.idle {
			e.close()
		}
		p.idle = nil
	})
}
