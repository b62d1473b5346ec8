package shrink

import (
	"math"
	"slices"

	"pupil/internal/net/graph"
)

// Budget is the memory of a chip that runs the network in int8.
type Budget struct {
	Flash, RAM int     // bytes
	Area       float64 // of the chip's images, relative to the survey's
	Head       int     // weights that the new head has for each feature

	// Scratch returns the bytes that the chip's kernel takes besides a convolution's input and output, given their shapes in the survey; nil: none.
	Scratch func(o *graph.Op, in, out graph.Shape) int

	// Footprint returns the exact bytes that a cut needs, with its head and at the chip's size of image.
	Footprint func(sketch *graph.Graph) (flash, ram int, err error)
}

// Smallest returns the sketch of the deepest cut of a convolutional backbone. It needs no images.
func Smallest(g *graph.Graph) *graph.Graph {
	s := outline(g, Config{Backbone: true})
	return s.sketch(s.smallest())
}

// Allot chooses the cuts that meet a budget with the least damage, or the deepest cut if none does. It searches with a quick model of the memory, and
// tightens that model's limits until the exact footprint fits.
func (s *Survey) Allot(b Budget) (Allotment, error) {
	m := memory{Survey: s, limits: b, live: s.liveValues()}
	for {
		p := m.allot()
		flash, ram, err := b.Footprint(s.sketch(p))
		switch {
		case err != nil || flash <= b.Flash && ram <= b.RAM:
			return s.allotment(p), err
		case m.excess(p) > 0:
			return s.allotment(s.smallest()), nil
		}
		const leastStep = 256 // bytes, which bounds the number of rounds
		file, arenas := m.need(p)
		if flash > b.Flash { // which goes first, since fewer channels also need less RAM
			m.limits.Flash = file - max(flash-b.Flash, leastStep)
		} else {
			m.limits.RAM = slices.Max(arenas) - max(ram-b.RAM, leastStep)
		}
	}
}

func (s *Survey) allotment(p plan) Allotment {
	a := Allotment{survey: s, plan: p}
	for i, set := range s.sets {
		if !p.dropped[set.ops[0]] {
			a.Damage += set.damage[p.widths[i]]
		}
	}
	for _, b := range s.branches {
		if p.dropped[b.sum()] {
			a.Damage += b.damage
		}
	}
	return a
}

// liveValues lists for each operation the values that are in memory while it runs.
func (s *Survey) liveValues() (live [][]int) {
	uses, now := s.net.Uses(nil), []int{0}
	for _, o := range s.net.Ops {
		now = append(now, o.Out)
		live = append(live, slices.Clone(now))
		for _, v := range o.In {
			uses[v]--
		}
		now = slices.DeleteFunc(now, func(v int) bool { return uses[v] == 0 })
	}
	return live
}

// memory is the model of what a plan needs in TFLite Micro. It errs on the low side.
type memory struct {
	*Survey
	limits Budget
	live   [][]int // by operation
}

// Bytes besides weights and activations: biases, scales, and the records of tensors and operators.
const (
	channelFlash, layerFlash = 12, 200
	channelRAM, layerRAM     = 8, 100
)

// need returns the bytes of the file, and those of the arena during each operation.
func (m memory) need(p plan) (file int, arenas []int) {
	file, arenas = m.limits.Head*m.shape(p, m.net.Value(graph.Pooled)).C, make([]int, 0, len(m.live))
	persistent := 0
	for i, values := range m.live {
		if p.dropped[i] {
			continue
		}
		file, persistent = file+layerFlash, persistent+layerRAM
		if o := &m.net.Ops[i]; o.Filters() {
			channels := m.shape(p, o.Out).C
			file, persistent = file+channels*(m.filter(p, o)+channelFlash), persistent+channels*channelRAM
		}
		elements := 0
		for _, v := range values {
			elements += m.shape(p, v).Len()
		}
		bytes := int(m.limits.Area * float64(elements))
		if o := &m.net.Ops[i]; o.Filters() && m.limits.Scratch != nil {
			bytes += m.limits.Scratch(o, m.shape(p, o.In[0]), m.shape(p, o.Out))
		}
		arenas = append(arenas, bytes)
	}
	for i := range arenas {
		arenas[i] += persistent
	}
	return file, arenas
}

// excess adds up the bytes beyond the limits. Every operation counts, so that a cut gains even where another operation needs as much RAM.
func (m memory) excess(p plan) int {
	file, arenas := m.need(p)
	bytes := max(0, file-m.limits.Flash)
	for _, arena := range arenas {
		bytes += max(0, arena-m.limits.RAM)
	}
	return bytes
}

// allot is Survey.allot with bytes as the cost.
func (m memory) allot() plan {
	p := m.whole()
	for more := true; more; {
		excess := m.excess(p)
		p, more = m.cheapestCut(p, func(next plan, _ []int, damage float64) float64 { return perUnit(damage, excess-m.excess(next)) })
	}
	for more := true; more; {
		file, _ := m.need(p)
		p, more = m.bestReturn(p, func(wider plan) bool { return m.excess(wider) == 0 }, func(wider plan, _ []int, damage float64) float64 {
			larger, _ := m.need(wider)
			return perUnit(damage, larger-file)
		})
	}
	return p
}

func perUnit(damage float64, saved int) float64 {
	if saved <= 0 {
		return math.Inf(1)
	}
	return damage / float64(saved)
}
