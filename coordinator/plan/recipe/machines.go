package recipe

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

// machine is one of those that share a job.
type machine struct {
	threads int
	speed   float64 // of a thread; 1: as that with which steps are measured
}

func (m machine) power() float64 { return float64(m.threads) * m.speed }

func byPower(a, b machine) int { return cmp.Compare(a.power(), b.power()) }

// kinds returns what the first n machines are like. Where that is fewer than n, the others repeat them.
func (r *Recipe) kinds(n int) []machine {
	w := r.request
	all := make([]machine, min(n, max(1, len(w.Cores), len(r.speeds))))
	for i := range all {
		all[i] = machine{w.Threads, 1}
		if len(w.Cores) > 0 {
			all[i].threads = max(1, w.Cores[i%len(w.Cores)])
		}
		if len(r.speeds) > 0 {
			all[i].speed = r.speeds[i%len(r.speeds)]
		}
	}
	return all
}

// share is the lanes of a machine, if the strongest has so many. The coordinator spreads them likewise.
func (m machine) share(strongest machine, each int) int {
	return max(1, int(math.Round(float64(each)*m.power()/strongest.power())))
}

// mostLanes is the most that the strongest of some machines gains from: one for each thread, or enough to leave the weakest one its share.
func mostLanes(kinds []machine) int {
	strongest, weakest := slices.MaxFunc(kinds, byPower), slices.MinFunc(kinds, byPower)
	return max(2, strongest.threads, int(math.Round(strongest.power()/weakest.power())))
}

// shared is the plan in which the strongest of some machines has so many lanes.
func (r *Recipe) shared(machines, each, images int) plan {
	p, kinds := plan{machines: machines, each: each, images: images}, r.kinds(machines)
	strongest := slices.MaxFunc(kinds, byPower)
	for i := range machines {
		p.lanes += kinds[i%len(kinds)].share(strongest, each)
	}
	return p
}

// computing is the seconds that a machine takes for some lanes of a plan, if those of a step of the probe were measured.
func (r *Recipe) computing(m machine, p plan, lanes int, measured float64) float64 {
	return measured * (r.work(p, lanes, m.threads) / r.work(r.probe, r.probe.lanes, r.request.Measuring)) / m.speed
}

// speedup is how many times as fast the job's steps are as on the strongest of its machines alone.
func (r *Recipe) speedup(measured float64) float64 {
	strongest := slices.MaxFunc(r.kinds(r.plan.machines), byPower)
	return r.computing(strongest, alone(r.plan.lanes, r.plan.images), r.plan.lanes, measured) / r.step(r.plan, measured)
}

// Sooner returns how many times as soon as the strongest of its machines the job should have as good a student, or 0 if it is for one machine. Besides
// its steps, it takes some minutes that no machine shortens, and some in which all of them extract features.
func (r *Recipe) Sooner(fixed, extraction float64) float64 {
	w := r.request
	if w.Workers == 1 {
		return 0
	}
	critical := w.criticalBatch
	extraction += r.cost.views / 60
	worth := min(1, (critical+float64(w.smallest.batch()))/(critical+float64(r.plan.batch())))
	alone := fixed + float64(w.Workers)*extraction + r.gain*worth*r.minutes
	return math.Round(100*alone/(fixed+extraction+r.minutes)) / 100
}

// Timing is a step of the ClusterProbe on one worker.
type Timing struct {
	Threads, Lanes int
	Computing      float64 // seconds of all but the wait for the network and for other workers
	Exchange       float64 // seconds in which gradients were under way
	Exposed        float64 // those of them in which it did not compute; 0: not known
}

// ClusterProbe returns the overrides of a job that shows how fast a cluster is, and for how many of its workers. It exchanges whole gradients, which
// keep the links busy. With fewer than 2 workers, there is nothing to find out.
func (r *Recipe) ClusterProbe(workers int) (overrides []string, machines int) {
	for _, p := range r.plans() {
		machines = max(machines, min(p.machines, workers))
	}
	p := r.shared(max(1, machines), r.plan.each, r.plan.images)
	for p.each > 1 && p.batch() > largestBatch {
		p = r.shared(p.machines, p.each-1, p.images)
	}
	return r.overrides(p), machines
}

// timed is the plan of a ClusterProbe, but for its lanes.
func (r *Recipe) timed(workers []Timing) plan {
	return plan{machines: len(workers), images: r.plan.images}
}

// Measured returns the seconds that a step of the Probe would take on a typical worker, given what the ClusterProbe took on each.
func (r *Recipe) Measured(workers []Timing) float64 {
	var all []float64
	for _, t := range workers {
		all = append(all, t.Computing/r.computing(machine{t.Threads, 1}, r.timed(workers), t.Lanes, 1))
	}
	slices.Sort(all)
	return all[len(all)/2]
}

// Calibrate makes the next Fit plan with what the ClusterProbe took on each worker, if a step of the Probe took so many seconds.
func (r *Recipe) Calibrate(measured float64, workers []Timing) {
	const alike = 0.8 // the coordinator moves no lanes for less than a fifth of a step
	exchange, speeds := math.Inf(1), make([]float64, len(workers))
	for i, t := range workers {
		speeds[i] = r.computing(machine{t.Threads, 1}, r.timed(workers), t.Lanes, measured) / t.Computing
		exchange = min(exchange, t.Exchange) // the others have also waited for this worker
		if t.Exposed > 0 {                   // then the rest may have been the wait for later gradients, and no sign of a slow link
			exchange = min(exchange, t.Exposed+r.hidden(t.Computing, r.timed(workers), t.Lanes, t.Threads))
		}
	}
	if slowest := slices.Min(speeds); slowest > alike*slices.Max(speeds) {
		speeds = []float64{slowest}
	}
	if r.speeds = speeds; len(workers) > 1 {
		r.measuredNetwork = 8 * r.sentUnrounded(r.timed(workers)) / exchange / payload
	}
}

// overrides are those of a probe with a plan.
func (r *Recipe) overrides(p plan) []string {
	all := []string{fmt.Sprint("batch=", p.batch()), fmt.Sprint("lanes=", p.lanes)}
	if r.plan.projected {
		all = append(all, "gradient_rank=0", "projection_rank=0")
	} else if r.bits(r.plan) > 0 {
		all = append(all, "gradient_bits=0")
	}
	return append(all, r.WithoutTeacher()...)
}

// Forecast is how long a job would take on some machines, with the same teacher, pixels and views.
type Forecast struct {
	Machines int     `json:"machines"`
	Minutes  float64 `json:"minutes"`

	// The job keys that so many machines need.
	Batch        int     `json:"batch"`
	Lanes        int     `json:"lanes"`
	LearningRate float64 `json:"learning_rate"`
	Interval     int     `json:"interval,omitempty"` // of the views
	GradientBits int     `json:"gradient_bits,omitempty"`
}

// Forecasts are those of the fitted job for 1, 2, 4 and 8 machines, and for further doublings while these Pay. The other arguments are those of Sooner.
func (r *Recipe) Forecasts(fixed, extraction float64) (all []Forecast) {
	const usual, most = 8, 1024
	shared := extraction * float64(r.request.Workers)
	for machines := 1; machines <= usual || machines <= most && Pays(all) == machines/2; machines *= 2 {
		f := r.forecast(machines)
		f.Minutes = math.Round(100*(fixed+shared/float64(machines)+f.Minutes)) / 100
		all = append(all, f)
	}
	return all
}

// Pays returns the number of machines up to which each doubling saves a fifth of the time.
func Pays(all []Forecast) (machines int) {
	for i, f := range all {
		if i > 0 && f.Minutes > 0.8*all[i-1].Minutes {
			break
		}
		machines = f.Machines
	}
	return machines
}

// forecast covers the job's steps, its teacher's views and its evaluation, under the best plan for some machines. It adds no projection of the gradients.
func (r *Recipe) forecast(machines int) Forecast {
	other, views := *r, 60*r.minutes/r.cost.step*float64(r.plan.batch())
	if machines != r.request.Workers {
		steps := func(p plan) float64 { return views / float64(p.batch()) }
		other.request.Workers = machines
		other.plan = other.bestWith(other.plans(), r.measured, steps)
		other.minutes = steps(other.plan) * other.step(other.plan, r.meanStep()) / 60
		teacher := (r.cost.views + r.cost.overlap) * float64(r.request.Workers) / float64(machines)
		other.cost.overlap = other.overlap(other.plan, r.measured, teacher)
		other.cost.views = teacher - other.cost.overlap
		other.write()
	}
	between, after := other.evaluating(r.measured)
	return Forecast{
		Machines: machines, Minutes: (other.minutes+other.cost.views/60)/stepping + (between+after)/60, Batch: other.plan.batch(), Lanes: other.plan.lanes,
		LearningRate: get[float64](other.file, "optimizer.learning_rate"), Interval: other.interval(), GradientBits: other.bits(other.plan),
	}
}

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
	worthRank     = 1.1     // times as fast, from which on a very short job gets gradient_rank
	worthLean     = 1.25    // and projection_rank, which costs more accuracy
)

// network is the bits a second that a machine can send while it receives as many.
func (r *Recipe) network() float64 { return cmp.Or(r.request.Network, r.measuredNetwork, usualNetwork) }

// bits is the gradient_bits of the job under a plan. They have cost nothing where batch norms are frozen, but about a point where these train.
func (r *Recipe) bits(p plan) int {
	if w := r.request; w.fineTuned && !w.yolox && p.machines > 1 && !p.projected {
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

// projecting is the seconds that gradient_rank adds to a step in which a machine computes so many otherwise.
func (p plan) projecting(computing float64) float64 {
	const share = 0.05
	if p.projected {
		return share * computing
	}
	return 0
}

// pause is the seconds that a machine waits for the exchange in such a step.
func (r *Recipe) pause(p plan, computing float64) float64 {
	underWay := max(r.sent(p)/(payload*r.network()/8), r.sentUnrounded(p)/sumRate)
	busy := r.hidden(computing, p, p.each, r.request.Threads) + p.projecting(computing)
	return max(underWay-busy, lastBuckets*underWay) + roundTrips*2*float64(p.machines-1)*hopSeconds
}

// hidden is the part of a machine's computing in which its gradients are already under way. Each leaves when the last lane has it.
func (r *Recipe) hidden(computing float64, p plan, lanes, threads int) float64 {
	beside := backward*r.training(p, lanes, threads)*min(1, float64(threads)/float64(lanes)) + r.adding(p, threads)
	return computing * beside / r.work(p, lanes, threads)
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
