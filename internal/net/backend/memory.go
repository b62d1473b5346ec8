package backend

import (
	"cmp"
	"math"
	"slices"
)

// Memory is a buffer of a graph. Operations run in the order in which they are made, so it is known before the first
// run when each is written first and touched last; two that are never needed at the same time may share their place.
// The numbers of a run do not depend on the plan.
type Memory struct {
	Size        int // elements
	first, last int // operations that touch it; first is -1 for the caller's memory, which has no place in the plan
	Data        []float32

	over   []*Memory // whose place it takes, if the operation that writes it is the last that touches one of these
	within *Memory   // the one whose place it took
	offset int       // of the plan, in elements
}

// Plan is all memory of a graph.
type Plan struct {
	all []*Memory
	len int
}

// Reserve returns memory for n elements, and takes the place of one of over where that is possible: the operation that
// writes it must allow it.
func (p *Plan) Reserve(n int, over ...*Memory) *Memory {
	m := &Memory{Size: n, first: math.MaxInt}
	for _, o := range over {
		if o != nil { // an input's
			m.over = append(m.over, o)
		}
	}
	p.all = append(p.all, m)
	return m
}

// Given is memory of the caller.
func Given(data []float32) *Memory { return &Memory{Size: len(data), first: -1, Data: data} }

// Part is a part of the caller's memory, which may be there only in a plan.
func (m *Memory) Part(from, n int) *Memory {
	p := &Memory{Size: n, first: -1}
	if m.Data != nil {
		p.Data = m.Data[from:][:n:n]
	}
	return p
}

// Touch says that an operation reads or writes the memory.
func (m *Memory) Touch(id int) {
	m.first, m.last = min(m.first, id), max(m.last, id)
}

// Place finds room for all memory, and returns how many bytes that is. The room is the smaller of what two orders
// need: the largest first, and in the order of use (Pisarchyk and Lee, "Efficient Memory Management for Deep Neural Net
// Inference", 2020, compare such plans).
func (p *Plan) Place() int64 {
	roots := share(p.all)
	bySize := slices.Clone(roots)
	slices.SortStableFunc(bySize, func(a, b *Memory) int { return cmp.Compare(b.Size, a.Size) })
	end := pack(roots)
	if n := pack(bySize); n < end {
		end = n
	} else {
		pack(roots)
	}
	for _, m := range p.all {
		if m.within != nil {
			m.offset = m.within.offset
		}
	}
	p.len = end
	return 4 * int64(end)
}

// share lets memory take the place of what its operation is the last to read, and returns those that need a place.
func share(all []*Memory) (roots []*Memory) {
	for _, m := range all {
		for _, o := range m.over {
			if o.within != nil {
				o = o.within
			}
			if o.first >= 0 && o.last == m.first && o.Size == m.Size {
				m.within, o.last = o, m.last
				break
			}
		}
		if m.within == nil {
			roots = append(roots, m)
		}
	}
	return roots
}

// alignment of a place in elements: a line of the cache.
const alignment = 16

// pack gives each memory in turn the lowest place that is free while it is needed, and returns the end of the highest.
func pack(order []*Memory) (end int) {
	var placed []*Memory // by offset
	for _, m := range order {
		at := 0
		for _, p := range placed {
			if p.first > m.last || m.first > p.last {
				continue
			}
			if p.offset >= at+m.Size {
				break
			}
			at = max(at, (p.offset+p.Size+alignment-1)/alignment*alignment)
		}
		m.offset = at
		end = max(end, at+m.Size)
		i, _ := slices.BinarySearchFunc(placed, at, func(p *Memory, at int) int { return cmp.Compare(p.offset, at) })
		placed = slices.Insert(placed, i, m)
	}
	return end
}

// Allocate gives each memory its part of one new slice, as Place has planned it.
func (p *Plan) Allocate() {
	slab := make([]float32, p.len)
	adviseHugePages(slab)
	for _, m := range p.all {
		m.Data = slab[m.offset:][:m.Size:m.Size]
	}
}

// Needed is what Place has planned, and the most bytes that are in use at one time, which a perfect plan would take.
func (p *Plan) Needed() (planned, bytes int64) {
	for _, m := range p.all {
		var live int64
		for _, o := range p.all {
			if o.within == nil && o.first <= m.first && m.first <= o.last {
				live += 4 * int64(o.Size)
			}
		}
		bytes = max(bytes, live)
	}
	return 4 * int64(p.len), bytes
}
