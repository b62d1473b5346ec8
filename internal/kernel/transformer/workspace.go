package transformer

import (
	"sync"
	"unsafe"

	"pupil/internal/kernel"
)

// Workspace is the scratch memory of layers. The zero value is ready. It belongs to one goroutine at a time, and must not be copied once used.
type Workspace struct {
	Threads *kernel.Workspace // shares the work among goroutines; may be nil

	exact []float32 // the tokens that a quantized layer computes in float32

	// The current task, kept here so that nothing is allocated.
	attention [2]attentionTask // of all tokens, and of the exact ones
	mlp       mlpTask
	task      task
	step      step
	perform   func(from, to int)

	mu   sync.Mutex
	idle []*scratch
}

// scratch is the memory of one goroutine.
type scratch struct {
	input, hidden, gate, output   []float32
	queries, keys, values, scores []float32
	blocks, mix []float32
	inverses                      [4 * lanes]float32
	products                      kernel.Workspace // of the generic implementation
}

// A task is a layer's forward pass. Each of its steps falls into independent parts.
type task interface {
	do(step step, from, to int, s *scratch)
}

type step uint8

// divide does the n parts of a step, each of about so many multiplications.
func (ws *Workspace) divide(t task, step step, n, each int) {
	ws.task, ws.step = t, step
	if ws.Threads == nil {
		ws.parts(0, n)
		return
	}
	if ws.perform == nil {
		ws.perform = ws.parts
	}
	ws.Threads.Divide(n, each, ws.perform)
}

func (ws *Workspace) parts(from, to int) {
	s := ws.borrow()
	ws.task.do(ws.step, from, to, s)
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.idle = append(ws.idle, s)
}

func (ws *Workspace) borrow() *scratch {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	last := len(ws.idle) - 1
	if last < 0 {
		return new(scratch)
	}
	s := ws.idle[last]
	ws.idle = ws.idle[:last]
	return s
}

// grow returns n values that start at a cache line. Their contents are undefined.
func grow(memory *[]float32, n int) []float32 {
	if len(*memory) < n {
		v := make([]float32, n+lanes)
		*memory = v[-uintptr(unsafe.Pointer(&v[0]))/4%lanes:]
	}
	return (*memory)[:n]
}
