package recipe

import (
	"cmp"
	"fmt"
)

// The gradient_rank and projection_rank of a job whose network is too slow for whole gradients.
const (
	GradientRank   = 12
	ProjectionRank = 48
)

// gradientBits are those of a job for several machines.
const gradientBits = 14

// The model of the exchange between machines. docs/benchmarks.md has the measurements behind it.
const (
	usualNetwork  = 1e9     // bits a second, if nothing is known
	payload       = 0.9     // share of a link's bits that are sums; the rest is headers and pauses
	onWire        = 0.5     // of a number's bytes in memory
	onWireRounded = 0.25    // the same with gradientBits
	sumRate       = 3e9 / 8 // bytes a second that one core sends and adds
	backward      = 0.4     // share of a lane's time in which its gradients are already under way
	lastBuckets   = 0.1     // share of the exchange that no computing hides
	roundTrips    = 4       // of the ring, one after the other in each step
	hopSeconds    = 2e-4    // from a worker to the next, on a local network
	projecting    = 0.05    // of the computing, on top of it, for gradient_rank
	worthRank     = 1.1     // times as fast, from which on a very short job gets gradient_rank
	worthLean     = 1.25    // and projection_rank, which costs more accuracy
)

// network is the bits a second that a machine can send while it receives as many.
func (r *Recipe) network() float64 { return cmp.Or(r.request.Network, r.measuredNetwork, usualNetwork) }

// bits is the gradient_bits of the job under a plan. They were tried only with Muon.
func (r *Recipe) bits(p plan) int {
	if r.request.muon && p.machines > 1 && !p.projected && r.request.knows("gradient_bits") {
		return gradientBits
	}
	return 0
}

// sent is the bytes that each machine of a ring sends in a step.
func (r *Recipe) sent(p plan) float64 {
	if r.bits(p) > 0 {
		return onWireRounded / onWire * r.sentUnrounded(p)
	}
	return r.sentUnrounded(p)
}

// sentUnrounded is the same without gradient_bits. It also stands for the computing that the exchange needs, since rounding leaves as many numbers to add.
func (r *Recipe) sentUnrounded(p plan) float64 {
	bytes := r.Needs.Gradients
	if p.lean {
		bytes = r.Needs.Lean
	} else if p.projected {
		bytes = r.Needs.Projections
	}
	return 2 * onWire * float64(bytes) * float64(p.machines-1) / float64(p.machines)
}

// adding is the seconds that a machine computes for the exchange, in a step in which it computes so many otherwise.
func (r *Recipe) adding(p plan, computing float64) float64 {
	seconds := r.sentUnrounded(p) / sumRate / float64(r.request.Threads)
	if p.projected {
		seconds += projecting * computing
	}
	return seconds
}

// pause is the seconds that a machine waits for the exchange in such a step.
func (r *Recipe) pause(p plan, computing float64) float64 {
	underWay := max(r.sent(p)/(payload*r.network()/8), r.sentUnrounded(p)/sumRate)
	busy := r.hidden(computing, p.each, p.images, r.request.Threads) + r.adding(p, computing)
	return max(underWay-busy, lastBuckets*underWay) + roundTrips*2*float64(p.machines-1)*hopSeconds
}

// hidden is the part of a machine's computing in which its gradients are already under way. Each leaves when the last lane has it.
func (r *Recipe) hidden(computing float64, lanes, images, threads int) float64 {
	computing *= 1 - r.updating(threads)/r.work(lanes, images, threads)
	return backward * computing * min(1, float64(threads)/float64(lanes))
}

// Rate writes bits a second, as in 2.5 Gbit/s.
func Rate(bits float64) string {
	if bits < 999.5e6 {
		return fmt.Sprintf("%.3g Mbit/s", bits/1e6)
	}
	return fmt.Sprintf("%.3g Gbit/s", bits/1e9)
}

// overlap is for views.interval, with which the teacher computes its later views while the machines wait for their gradients.
// It returns how many of the seconds for the teacher's views vanish in the pauses of a plan. It is 0 if the job had better do without views.interval.
func (r *Recipe) overlap(p plan, measured, views float64) float64 {
	const worth = 0.1 // of those seconds
	n := float64(r.rung.views)
	if n <= 2 || p.machines == 1 || p.machines < r.request.Workers { // machines without lanes help only before the first step
		return 0
	}
	later := views * (n - 2) / (n - 1)
	steps := r.rung.epochs * float64(r.request.Pictures.Train/p.batch()) * (n - 2) / n // while views are still to come
	if saved := min(later, steps*r.pause(p, r.slowest(p, measured))); saved > worth*views {
		return saved
	}
	return 0
}

// interval is the fitted job's views.interval. It leaves the last epochs to all views alike.
func (r *Recipe) interval() int {
	if r.cost.overlap == 0 {
		return 0
	}
	return max(1, int(r.epochs)/r.rung.views)
}
