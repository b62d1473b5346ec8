package train

import (
	"context"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"sync"

	"pupil/internal/kernel"
	"pupil/internal/learn/polar"
	"pupil/worker/optim"
)

// directions finds Muon's directions while a step's sums are still under way, each as soon as its bucket has arrived. No state changes before the update.
//
// The workers may also share that work. Two owners then find a matrix's small factor: one publishes the factor, and the other its checksum. If the two
// disagree, every worker finds that factor itself. So a machine that computes wrongly misleads nobody, and its own weights give it away in the next step.
// Every worker keeps all sums and all momentum, so nothing is lost with an owner.
type directions struct {
	optimizer optim.Directed
	matrices  []matrix
	values    []float32 // laid out like the parameters
	published []int32   // for each matrix the bits of its factor, and then a checksum
	spare     chan *polar.Workspace
	working   overlap // the time in which some matrix is computed
}

// matrix is one of the optimiser's, with its values in directions.
type matrix struct {
	polar.Matrix
	group     optim.Group
	tensor    int // of the layout
	factor    []float32
	published []int32 // its part of all
}

// newDirections returns nil for another optimiser, and for gradients that are only known when all of them are: clipped or compressed ones.
func newDirections(c Config, s *State, l *layout) *directions {
	optimizer, ok := s.Optimizer.(optim.Directed)
	if !ok || len(optimizer.Matrices()) == 0 || c.ClipNorm > 0 || s.compressor != nil {
		return nil
	}
	d := &directions{optimizer: optimizer, values: make([]float32, len(s.Model.Params)), spare: make(chan *polar.Workspace, c.Threads)}
	for range c.Threads {
		d.spare <- new(polar.Workspace)
	}
	length := 0
	for _, g := range optimizer.Matrices() {
		m := matrix{Values: d.values[g.Offset:][:g.Len], Columns: g.Columns, group: g}
		m.tensor = slices.IndexFunc(l.tensors[:l.params], func(t tensor) bool { return t.offset == g.Offset && t.length == g.Len })
		if m.tensor < 0 {
			return nil
		}
		m.factor = make([]float32, m.Side()*m.Side())
		d.matrices, length = append(d.matrices, m), length+len(m.factor)+1
	}
	d.published = make([]int32, length)
	for i, rest := 0, d.published; i < len(d.matrices); i++ {
		n := len(d.matrices[i].factor) + 1
		d.matrices[i].published, rest = rest[:n], rest[n:]
	}
	return d
}

// findDirections finds the directions of the pending step.
func (t *Trainer) findDirections(ctx context.Context, part Part, ring uint64, shared bool) error {
	d, owners := t.directions, []owners(nil)
	if shared {
		owners = d.owners(part.Size)
		clear(d.published)
	}
	owns := func(i int) bool { return !shared || owners[i].publisher == part.Rank || owners[i].checker == part.Rank }
	first := func(i int, m *matrix, w *polar.Workspace) {
		t.exchange.gradient(m.tensor, m.Values)
		d.optimizer.Lookahead(m.group, m.Values)
		if !owns(i) {
			return
		}
		w.Factor(m.Matrix, m.factor)
		w.Apply(m.Matrix, m.factor)
		if shared {
			m.publish(owners[i].publisher == part.Rank)
		}
	}
	if err := t.eachMatrix(ctx, first); err != nil || !shared {
		return err
	}
	end := t.exchange.span(spanFactors, -1, 4*len(d.published))
	err := part.Reducer.ReduceInt32(ctx, ring, bucketFactors, d.published)
	if end(); err != nil {
		return fmt.Errorf("all-reduce of the optimiser's factors: %w", err)
	}
	return t.eachMatrix(ctx, func(i int, m *matrix, w *polar.Workspace) {
		if owns(i) {
			return
		}
		if !m.adopt() {
			w.Factor(m.Matrix, m.factor)
		}
		w.Apply(m.Matrix, m.factor)
	})
}

// eachMatrix calls f for each matrix once its gradient is known, and a core is free.
func (t *Trainer) eachMatrix(ctx context.Context, f func(i int, m *matrix, w *polar.Workspace)) error {
	d := t.directions
	var all sync.WaitGroup
	for i := range d.matrices {
		all.Go(func() {
			m := &d.matrices[i]
			select {
			case <-t.exchange.arrived(m.tensor):
			case <-ctx.Done():
				return
			}
			select {
			case t.places <- struct{}{}:
			case <-ctx.Done():
				return
			}
			w, end := <-d.spare, d.working.begin()
			f(i, m, w)
			end()
			d.spare <- w
			<-t.places
		})
	}
	all.Wait()
	return context.Cause(ctx)
}

// publish writes this worker's part of the matrix's sum: the factor, or else its checksum. All other workers add zeros.
func (m *matrix) publish(whole bool) {
	if !whole {
		m.published[len(m.factor)] = m.checksum()
		return
	}
	for i, v := range m.factor {
		m.published[i] = int32(math.Float32bits(v))
	}
}

// adopt takes the published factor, and reports whether both of its owners have found the same.
func (m *matrix) adopt() bool {
	for i := range m.factor {
		m.factor[i] = math.Float32frombits(uint32(m.published[i]))
	}
	return m.checksum() == m.published[len(m.factor)]
}

func (m *matrix) checksum() int32 { return int32(crc32.Checksum(bytesOf(m.factor), castagnoli)) }

// arrived is closed when the sum of a tensor over all workers is known.
func (e *exchange) arrived(tensor int) <-chan struct{} {
	s := e.buckets[e.layout.bucketOf[tensor]]
	if s.short != nil {
		return s.short.ready
	}
	return s.wide.ready
}

// gradient writes that sum in real units.
func (e *exchange) gradient(tensor int, dst []float32) {
	b, at := e.layout.bucketOf[tensor], 0
	for _, before := range e.layout.tensors[e.layout.buckets[b].first:tensor] {
		at += before.length
	}
	if s := e.buckets[b]; s.short != nil {
		kernel.FromFixed16(dst, s.short.total[at:][:len(dst)], e.exponents[tensor])
	} else {
		kernel.FromFixed32(dst, s.wide.total[at:][:len(dst)], e.exponents[tensor])
	}
}
