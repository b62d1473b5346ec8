package shrink

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/net/graph"
)

// plan says what is left of a network.
type plan struct {
	widths  []int  // by set
	dropped []bool // by operation
}

func (s *Survey) whole() plan {
	p := plan{dropped: make([]bool, len(s.net.Ops))}
	for _, set := range s.sets {
		p.widths = append(p.widths, set.widths[0])
	}
	return p
}

// smallest makes every cut that is possible.
func (s *Survey) smallest() plan {
	p := s.whole()
	for i, set := range s.sets {
		p.widths[i] = set.widths[len(set.widths)-1]
	}
	for _, b := range s.branches {
		p = p.without(b)
	}
	return p
}

func (p plan) with(set, width int) plan {
	p.widths = slices.Clone(p.widths)
	p.widths[set] = width
	return p
}

func (p plan) without(b *branch) plan {
	p.dropped = slices.Clone(p.dropped)
	for _, i := range b.ops {
		p.dropped[i] = true
	}
	return p
}

func (p plan) width(run span) int {
	if run.set < 0 {
		return run.channels
	}
	return p.widths[run.set]
}

func (s *Survey) shape(p plan, value int) graph.Shape {
	shape := s.net.Values[value]
	for _, run := range s.spans[value] {
		shape.C -= run.channels - p.width(run)
	}
	return shape
}

// The model of time is fixed, so that a cut is the same on every machine. Its unit is a multiply-add of a dense layer.
const (
	depthwiseTime = 4 // of a multiply-add
	groupedTime   = 2
	valueTime     = 6 // of reading or writing an element of a map
)

// cost returns the multiply-adds and the modelled time of some operations.
func (s *Survey) cost(p plan, ops []int) (multiplyAdds, time int64) {
	for _, i := range ops {
		if p.dropped[i] {
			continue
		}
		o := &s.net.Ops[i]
		in, out := s.shape(p, o.In[0]), s.shape(p, o.Out)
		time += valueTime * int64(in.Len()+out.Len())
		if !o.Filters() {
			continue
		}
		each := int64(1)
		switch o.Type {
		case graph.Depthwise:
			each = depthwiseTime
		case graph.Grouped:
			each = groupedTime
		}
		channel := int64(s.filter(p, o)) * int64(out.H*out.W)
		multiplyAdds += channel * int64(out.C)
		time += each * channel * int64((out.C+vectorWidth-1)/vectorWidth*vectorWidth)
	}
	return multiplyAdds, time
}

// filter counts the weights that each output channel of a layer has.
func (s *Survey) filter(p plan, o *graph.Op) int {
	n := o.Weight.Len / s.net.Values[o.Out].C
	if o.MixesChannels() {
		return n / s.net.Values[o.In[0]].C * s.shape(p, o.In[0]).C
	}
	return n
}

// share is the part of the teacher's multiply-adds that a plan keeps.
func (s *Survey) share(p plan) float64 {
	kept, _ := s.cost(p, subset.All(len(s.net.Ops)))
	return float64(max(1, kept)) / float64(max(1, MultiplyAdds(s.net)))
}

// weights counts those that a plan leaves to some operations, with the biases.
func (s *Survey) weights(p plan, ops []int) (n int) {
	for _, i := range ops {
		if o := &s.net.Ops[i]; o.Weight != nil && !p.dropped[i] {
			channels := s.shape(p, o.Out).C
			if n += channels * s.filter(p, o); o.Bias != nil {
				n += channels
			}
		}
	}
	return n
}

// mostWeights is how many weights a cut may keep. Multiply-adds say little about a network that has most of its weights in a dense layer on a flattened map
// and the layers after it. So there the share holds for the weights too, as far as those layers can be cut.
func (s *Survey) mostWeights(share float64) int {
	ops := subset.All(len(s.net.Ops))
	all := s.weights(s.whole(), ops)
	most := all - s.shed
	if at := slices.IndexFunc(s.net.Ops, func(o graph.Op) bool { return flattening(s.net, o) }); at >= 0 && 2*s.weights(s.whole(), ops[at:]) > all {
		reachable := float64(s.weights(s.smallest(), ops[at:])) / float64(s.weights(s.whole(), ops[at:]))
		most = min(most, int(max(share, reachable)*float64(all)))
	}
	return max(most, s.weights(s.smallest(), ops))
}

// allot makes the cheapest cuts until the share is reached, and then until few enough weights are left. The last cut may go too far, so allot then gives back
// the most useful channels that still fit.
func (s *Survey) allot(share float64) (plan, error) {
	if !(share > 0 && share <= 1) {
		return plan{}, fmt.Errorf("the share of multiply-adds is %v; it must be above 0 and at most 1", share)
	}
	if least := s.Least(); share < least {
		return plan{}, fmt.Errorf("the network cannot be cut to %v of its multiply-adds; the least is %v", share, least)
	}
	p := s.whole()
	for more := true; more && s.share(p) > share; {
		excess := (s.share(p) - share) * float64(MultiplyAdds(s.net))
		p, more = s.cheapestCut(p, func(next plan, ops []int, damage float64) float64 { return s.price(p, next, ops, damage, excess) })
	}
	all, most := subset.All(len(s.net.Ops)), s.mostWeights(share)
	for more := true; more && s.weights(p, all) > most; {
		excess := s.weights(p, all) - most
		p, more = s.cheapestCut(p, func(next plan, ops []int, damage float64) float64 {
			return perUnit(damage, min(excess, s.weights(p, ops)-s.weights(next, ops)))
		})
	}
	for more := true; more; {
		p, more = s.bestReturn(p, func(wider plan) bool { return s.share(wider) <= share && s.weights(wider, all) <= most },
			func(wider plan, ops []int, damage float64) float64 {
				return s.price(wider, p, ops, damage, math.Inf(1))
			})
	}
	return p, nil
}

// price is the damage for each unit of time that some operations save from one plan to a smaller one, counting only as many multiply-adds as are
// needed. It is infinite if they save nothing.
func (s *Survey) price(from, to plan, ops []int, damage, needed float64) float64 {
	had, before := s.cost(from, ops)
	if has, after := s.cost(to, ops); after < before {
		return damage / float64(before-after) * max(1, float64(had-has)/needed)
	}
	return math.Inf(1)
}

// pricing returns the damage for each unit that is saved between the current plan and another, which differs from it in some operations.
type pricing func(other plan, ops []int, damage float64) float64

// cheapestCut narrows the set or drops the branch that has the lowest price.
func (s *Survey) cheapestCut(p plan, priceOf pricing) (best plan, found bool) {
	best, lowest := p, math.Inf(1)
	offer := func(next plan, ops []int, damage float64) {
		if price := priceOf(next, ops, damage); price < lowest {
			best, lowest, found = next, price, true
		}
	}
	for i, set := range s.sets {
		for _, width := range set.widths[slices.Index(set.widths, p.widths[i])+1:] {
			offer(p.with(i, width), set.ops, set.damage[width]-set.damage[p.widths[i]])
		}
	}
	for _, b := range s.branches {
		damage := b.damage
		for i, set := range s.sets {
			if slices.Contains(b.ops, set.ops[0]) { // the set lies inside the branch, so its damage is part of the branch's
				damage -= set.damage[p.widths[i]]
			}
		}
		offer(p.without(b), b.ops, damage)
	}
	return best, found
}

// bestReturn widens by one step the set whose last cut had the highest price, among those that still fit.
func (s *Survey) bestReturn(p plan, fits func(plan) bool, priceOf pricing) (best plan, found bool) {
	best, highest := p, -1.0
	for i, set := range s.sets {
		at := slices.Index(set.widths, p.widths[i])
		if at == 0 || p.dropped[set.ops[0]] {
			continue
		}
		wider := p.with(i, set.widths[at-1])
		if price := priceOf(wider, set.ops, set.damage[p.widths[i]]-set.damage[wider.widths[i]]); price > highest && fits(wider) {
			best, highest, found = wider, price, true
		}
	}
	return best, found
}
