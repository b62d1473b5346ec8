package kernel

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"
)

// task is work that falls into parts. Which goroutine does a part changes no bit of the result: parts split outputs, and
// what is summed over several of them is added in their order.
type task interface {
	// part computes part i with the memory of a workspace. Parts run side by side.
	part(i int, ws *Workspace)
}

// sequel is a task whose parts have something to add to sums, in their order.
type sequel interface {
	task
	// then follows on part i, on one after the other, with some of the channels; any goroutine may do it. kept is what the
	// part left in ws.keep, if it did.
	then(i int, kept []float32, s some)
	// width is how many channels there are; 0: this time nothing follows.
	width() int
}

// some are the k-th of n shares of a tensor's channels.
type some struct{ k, n int }

var all = some{0, 1}

// of returns which of c channels they are. Lines of the cache stay whole.
func (s some) of(c int) (from, to int) { return share(c, lineWidth, s.k, s.n) }

// lineWidth is how many channels a line of the cache has.
const lineWidth = 2 * stripWidth

// Share lets the functions that are given the workspace share their work with other goroutines, up to Join. Each of these
// puts a value into places meanwhile; where there is no room, the calling goroutine, which is not counted, continues alone. So
// places, which several workspaces may have, bounds how many compute. No bit of a result depends on it.
func (ws *Workspace) Share(places chan struct{}) {
	ws.places, ws.polls = places, pollsPerCore*max(min(cap(places), runtime.GOMAXPROCS(0)), 1)
}

// Join returns when the other goroutines have ended. They come again with the next call that is worth it.
func (ws *Workspace) Join() {
	if len(ws.helpers) == 0 {
		return
	}
	ws.posted.Store(&sharedTask{last: true})
	ws.others.Wait()
	ws.posted.Store(nil)
}

// helper is another goroutine's memory.
type helper struct {
	Workspace
	here atomic.Bool
	seat int // from 1 on; the caller has 0
}

// helping is how many others are there.
func (ws *Workspace) helping() (n int) {
	for _, h := range ws.helpers {
		if h.here.Load() {
			n++
		}
	}
	return n
}

// shareFrom is how much work, in multiplications, is worth another goroutine: some 10 us of it.
const shareFrom = 1 << 19

// call has as many others come as there is room and work for, and returns how many are there.
func (ws *Workspace) call(most, work int) int {
	if most = min(most, work/shareFrom); most < 1 || ws.places == nil {
		return 0
	}
	here := ws.helping()
	for ; here < most; here++ {
		select {
		case ws.places <- struct{}{}:
			ws.hire()
		default:
			return here
		}
	}
	return min(here, most)
}

// hire starts a goroutine, whose place is taken.
func (ws *Workspace) hire() {
	var free *helper
	for _, h := range ws.helpers {
		if !h.here.Load() {
			free = h
		}
	}
	if free == nil {
		free = &helper{seat: 1 + len(ws.helpers)}
		ws.helpers = append(ws.helpers, free)
	}
	free.here.Store(true)
	ws.others.Go(func() { free.help(ws) })
}

// patience is how long a goroutine looks for what it waits for before it sleeps. To be woken takes some 10 us, and 80 us on virtual
// machines, as long as a task: who sleeps too soon makes the others wait, and these sleep in turn. Who never sleeps may
// keep the processor from the one that it waits for, where other programs compute.
const patience = 200 * time.Microsecond

// pollsPerCore is how often a goroutine polls between two yields, for each core that may be polling. Polling only reads, but yielding and offering
// one's place take locks that all goroutines share. This way those locks are taken about as often with 64 cores as with 2.
const pollsPerCore = 64

// polling is the state of a goroutine that waits without sleeping.
type polling struct {
	between int // polls between two yields
	polls   int
	since   time.Time
}

// again reports whether to poll once more. Now and then it lets other goroutines run first.
func (p *polling) again() bool {
	p.polls++
	if !p.yields() {
		return true
	}
	if now := time.Now(); p.since.IsZero() {
		p.since = now
	} else if now.Sub(p.since) > patience {
		return false
	}
	runtime.Gosched()
	return true
}

// yields reports whether the last call of again was one that yields.
func (p *polling) yields() bool { return p.polls%p.between == 0 }

// help does parts of the tasks that the owner posts, until none comes for a while, or somebody waits for the place.
func (h *helper) help(owner *Workspace) {
	defer h.here.Store(false)
	var done *sharedTask
	for idle := (polling{between: owner.polls}); idle.again(); {
		if e := owner.posted.Load(); e != nil && e != done {
			if e.last {
				break
			}
			e.work(h.seat, &h.Workspace)
			done, idle = e, polling{between: owner.polls}
		}
		if !idle.yields() {
			continue
		}
		<-owner.places // who waits has it now
		select {
		case owner.places <- struct{}{}:
		default:
			return
		}
	}
	<-owner.places
}

// sharedTask is a task that several goroutines may share.
type sharedTask struct {
	task    task
	sequel  sequel // nil: parts have none
	last    bool   // there is no task, and nobody is needed any more
	parts   int
	abreast int
	polls   int                    // between two yields
	keep    [][]float32            // of parts that have no sequel yet, in turn
	queues  []queue                // one for each goroutine; with sequels one for all
	failure atomic.Pointer[string] // of the first panic

	finished atomic.Int64  // parts without sequels
	computed []atomic.Bool // parts with sequels, which may begin
	chains   []chain       // of sequels, for a share of the channels each

	mu       sync.Mutex
	progress sync.Cond
	sleeping atomic.Int64 // goroutines that wait for progress
}

// queue counts the parts that were taken of a range of neighbouring ones.
type queue struct {
	taken atomic.Int64
	_     [56]byte // the rest of a line of the cache
}

// chain is the sequels for a share of the channels.
type chain struct {
	finished atomic.Int64
	busy     atomic.Bool // a goroutine does some
	_        [48]byte    // the rest of a line of the cache
}

// do does the parts of a task, of so many multiplications in all.
func (ws *Workspace) do(t task, parts, work int) {
	ws.together(t, parts, 1+ws.call(parts-1, work))
}

// divide does a task that has a part for each goroutine: ws.abreast says how many.
func (ws *Workspace) divide(t task, most, work int) {
	n := 1 + ws.call(most-1, work)
	ws.together(t, n, n)
}

// ahead is how many parts for each goroutine may be computed before the sequel of the first.
const ahead = 3

func (ws *Workspace) together(t task, parts, abreast int) {
	s, _ := t.(sequel)
	if s != nil && s.width() == 0 {
		s = nil
	}
	if len(ws.kept) < ahead*abreast {
		ws.kept = append(ws.kept, make([][]float32, ahead*abreast-len(ws.kept))...)
	}
	ws.abreast = abreast
	if abreast == 1 {
		ws.keeping = ws.kept[:1]
		for i := range parts {
			ws.kept[0] = ws.kept[0][:0]
			t.part(i, ws)
			if s != nil {
				s.then(i, ws.kept[0], all)
			}
		}
		return
	}
	e := &sharedTask{task: t, sequel: s, parts: parts, abreast: abreast, polls: ws.polls, keep: ws.kept[:ahead*abreast], queues: make([]queue, abreast)}
	e.progress.L = &e.mu
	if s != nil {
		e.queues = e.queues[:1]
		e.computed = make([]atomic.Bool, parts)
		e.chains = make([]chain, max(min(abreast/2, s.width()/lineWidth), 1))
	}
	ws.posted.Store(e)
	e.work(0, ws)
	e.await(parts)
	if f := e.failure.Load(); f != nil {
		ws.Join()
		panic(*f)
	}
}

// keep is memory for n values that part i leaves for its sequel.
func (ws *Workspace) keep(i, n int) []float32 { return grow(&ws.keeping[i%len(ws.keeping)], n) }

// work takes parts until there are no more: first those of its seat, whose pixels it has had in the layer before and still has in its cache,
// then it steals. A panic ends the task for all, and becomes the caller's.
func (e *sharedTask) work(seat int, ws *Workspace) {
	defer func() {
		if r := recover(); r != nil {
			failure := fmt.Sprintf("%v, in a shared part:\n%s", r, debug.Stack())
			e.failure.CompareAndSwap(nil, &failure)
			e.wake()
		}
	}()
	ws.abreast, ws.keeping = e.abreast, e.keep
	for k := range e.queues {
		e.drain((seat+k)%len(e.queues), ws)
	}
}

// drain does the parts that are left in a queue.
func (e *sharedTask) drain(queue int, ws *Workspace) {
	from, to := share(e.parts, 1, queue, len(e.queues))
	for e.failure.Load() == nil {
		i := from + int(e.queues[queue].taken.Add(1)) - 1
		if i >= to {
			return
		}
		if e.sequel == nil {
			e.task.part(i, ws)
			e.finished.Add(1)
			e.wake()
			continue
		}
		if !e.await(i - len(e.keep) + 1) {
			return
		}
		e.task.part(i, ws)
		e.computed[i].Store(true)
		for k := range e.chains {
			e.follow(some{(i + k) % len(e.chains), len(e.chains)})
		}
	}
}

// follow runs the sequels that are ready. If another goroutine is running sequels already, that goroutine runs these too.
func (e *sharedTask) follow(s some) {
	c := &e.chains[s.k]
	for {
		i := int(c.finished.Load())
		if i == e.parts || !e.computed[i].Load() || !c.busy.CompareAndSwap(false, true) {
			return
		}
		for i = int(c.finished.Load()); i < e.parts && e.computed[i].Load(); i++ {
			e.sequel.then(i, e.keep[i%len(e.keep)], s)
			c.finished.Add(1)
			e.wake()
		}
		c.busy.Store(false)
	}
}

// done reports whether so many parts are finished, with their sequels.
func (e *sharedTask) done(parts int) bool {
	for k := range e.chains {
		if int(e.chains[k].finished.Load()) < parts {
			return false
		}
	}
	return e.sequel != nil || int(e.finished.Load()) >= parts
}

// await waits until so many parts are finished, and reports whether that will be.
func (e *sharedTask) await(parts int) bool {
	for p := (polling{between: e.polls}); p.again(); {
		if e.done(parts) || e.failure.Load() != nil {
			return e.failure.Load() == nil
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sleeping.Add(1)
	defer e.sleeping.Add(-1)
	for !e.done(parts) && e.failure.Load() == nil {
		e.progress.Wait()
	}
	return e.failure.Load() == nil
}

// wake lets those that sleep look again.
func (e *sharedTask) wake() {
	if e.sleeping.Load() > 0 {
		e.mu.Lock()
		defer e.mu.Unlock()
		e.progress.Broadcast()
	}
}

// share is the i-th of n nearly equal shares of a whole, in multiples of unit.
func share(whole, unit, i, n int) (from, to int) {
	units := (whole + unit - 1) / unit
	return min(units*i/n*unit, whole), min(units*(i+1)/n*unit, whole)
}

// Divide calls f for ranges that together are 0..n: once, or from several goroutines if the workspace is shared. Each of the
// n takes about as long as so many multiplications. f is best made once: making it here would allocate.
func (ws *Workspace) Divide(n, each int, f func(from, to int)) {
	ws.division = division{n, f}
	ws.divide(&ws.division, n, n*each)
	ws.division = division{}
}

type division struct {
	n int
	f func(from, to int)
}

func (d *division) part(i int, ws *Workspace) {
	if from, to := share(d.n, 1, i, ws.abreast); from < to {
		d.f(from, to)
	}
}
