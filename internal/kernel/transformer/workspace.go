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

	// The current tasks, for all tokens and for the exact ones. They are kept here so that nothing is allocated.
	attention [2]attentionTask
	mlp       [2]mlpTask
	work      func(from, to int)

	mu    sync.Mutex
	queue []job
	parts int // that were posted
	idle  []*scratch
}

// scratch is the memory of one goroutine.
type scratch struct {
	input, hidden, gate, output   []float32
	queries, keys, values, scores []float32
	blocks, mix                   []float32
	inverses                      [floatStrips * lanes]float32
	squares                       line // of the steps to which a block is rounded
	roundedKeys                   integers
	keyScales, keyBias            []float32
	products                      kernel.Workspace // of the generic implementation
}

// A task is a layer's forward pass. Each of its steps falls into independent parts.
type task interface {
	do(step step, from, to int, s *scratch)
}

type step uint8

// A job is the parts from..to of a step.
type job struct {
	task     task
	step     step
	from, to int
	grain    grain
}

// grain is how many parts are best done together: a multiple of unit, and about most.
type grain struct{ most, unit int }

// post adds the n parts of a step to the queue.
func (ws *Workspace) post(t task, step step, n int, g grain) {
	ws.queue = append(ws.queue, job{t, step, 0, n, g})
}

// finish does what was posted, whose parts each take about so many multiplications. Goroutines take parts as they come, since cores that are shared
// with other programs differ in speed.
func (ws *Workspace) finish(each int) {
	defer func() {
		clear(ws.queue)
		ws.queue = ws.queue[:0]
	}()
	ws.parts = 0
	for _, j := range ws.queue {
		ws.parts += j.to
	}
	if ws.Threads == nil {
		ws.drain(0, ws.parts)
		return
	}
	if ws.work == nil {
		ws.work = ws.drain
	}
	ws.Threads.Divide(ws.parts, each, ws.work)
}

// drain does parts until none is left. from..to is this goroutine's fair share of them.
func (ws *Workspace) drain(from, to int) {
	s := ws.borrow()
	for j := ws.take(to - from); j.task != nil; j = ws.take(to - from) {
		j.task.do(j.step, j.from, j.to, s)
	}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.idle = append(ws.idle, s)
}

// take returns the next parts. Toward the end it takes fewer, so that goroutines finish together.
func (ws *Workspace) take(share int) job {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for i, j := range ws.queue {
		if left := j.to - j.from; left > 0 {
			unit := min(j.grain.unit, max(share, 1))
			n := min(j.grain.most, max(left*share/ws.parts/unit, 1)*unit)
			if 2*(left-n) >= unit { // a smaller rest would read all weights for a few tokens
				j.to = j.from + n
			}
			ws.queue[i].from = j.to
			return j
		}
	}
	return job{}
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
