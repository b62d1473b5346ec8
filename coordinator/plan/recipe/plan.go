package recipe

import (
	"cmp"
	"fmt"
	"slices"
)

// plan is how a step is shared among some machines.
type plan struct {
	machines  int
	lanes     int
	each      int  // lanes of the strongest machine
	images    int  // of a lane
	projected bool // the job has gradient_rank
	lean      bool // and projection_rank
}

// alone is the plan for one machine.
func alone(lanes, images int) plan {
	return plan{machines: 1, lanes: lanes, each: lanes, images: images}
}

func (p plan) batch() int { return p.lanes * p.images }

// Needs is what a job takes of a worker. With zeros, neither memory nor the network limits a plan.
type Needs struct {
	Shared, Lane, Picture int64 // bytes of memory: once, for each lane, and for each image of a lane
	Gradients             int64 // bytes that the machines sum in each step
	Projections           int64 // the same with GradientRank; 0: the job never gets it
	Lean                  int64 // and with ProjectionRank too
}

// The limits of a plan.
const (
	largestBatch = 1024
	leastInEpoch = 4 // steps

	laneCost = 224 * 224 / 17e6 // pixels that take as long as a lane takes to sum a byte of gradients: one image for MobileNetV3-Large
	ringCost = 2 * laneCost     // and as a machine takes to send and add a byte
	usable   = 0.8              // share of a machine's memory; the rest is for images, kernels and the system
)

// batchWithin returns the largest batch up to a limit that leaves an epoch some steps.
func (w brief) batchWithin(limit int) int { return max(1, min(limit, w.Pictures.Train/leastInEpoch)) }

// smallestPlan has some batch, and less where there are few images, so that an epoch has some steps.
func (w Requirements) smallestPlan(batch int) plan {
	for batch > 8 && w.Pictures.Train < leastInEpoch*batch {
		batch /= 2
	}
	for batch > w.Pictures.Train {
		batch /= 2
	}
	lanes := min(2, max(1, batch/8))
	return alone(lanes, batch/lanes)
}

// plans lists the ways to share a step, the smallest plan first.
//
// Only students whose batch norms are frozen or folded get small lanes, and only they and the default one for faces get larger batches.
// Other students' norms see one lane alone: with 10,000 images of
// CIFAR-10 and 10 epochs, they reached 61.0% with 2 lanes of 32, 59.1% with 4 and 59.2% with 8 (two seeds).
func (r *Recipe) plans() []plan {
	w := r.request
	first := w.smallest
	all, sizes, most := []plan{first}, slices.Clone(w.laneSizes), max(first.batch(), w.largestBatch)
	if w.Workers == 1 && w.Threads <= 2 {
		return all
	}
	sizes = append(sizes, first.images)
	slices.Sort(sizes)
	for _, images := range slices.Compact(sizes) {
		for machines := 1; machines <= min(w.Workers, most/images); machines++ {
			for each := range mostLanes(r.kinds(machines)) {
				p := r.shared(machines, each+1, images)
				if p.batch() > most {
					break
				}
				if 4*p.batch() >= 3*first.batch() && p.lanes >= first.lanes {
					all = append(all, p)
				}
			}
		}
	}
	return all
}

// epoch is the number of views that count as a pass over the images. A few images have many different scenes.
func (w brief) epoch() int {
	if w.dense {
		return max(w.Pictures.Train, 2000)
	}
	return w.Pictures.Train
}

// work is how long some threads take for a machine's part of a step under a plan, in the time that one takes for a pixel.
func (r *Recipe) work(p plan, lanes, threads int) float64 {
	return r.training(p, lanes, threads) + r.adding(p, threads) + r.updating(p, threads)
}

// training is the lanes' part of the work. Threads share about 0.9 of a lane (docs/benchmarks.md).
func (r *Recipe) training(p plan, lanes, threads int) float64 {
	lane, each := float64(p.images*r.rung.trained()*r.rung.trained())+laneCost*float64(r.Needs.Gradients), float64(lanes)/float64(threads)
	return lane * max(each, 0.1+0.9*each)
}

// adding is the ring's part of the work.
func (r *Recipe) adding(p plan, threads int) float64 {
	return ringCost * r.sentUnrounded(p) / float64(threads)
}

// updating is the optimiser's part of the work. Each matrix has one thread, and the largest is about an eighth of all. Only two machines find a matrix's
// factor, unless the gradients are projected.
func (r *Recipe) updating(p plan, threads int) float64 {
	const factors, owners = 2.0 / 3, 2 // share of the update; machines for each matrix
	own, divided := 1.0, float64(min(threads, 8))
	if !p.projected {
		own = min(1, owners/float64(p.machines))
	}
	return r.request.update * ((1-factors)/divided + factors*max(own/divided, 1.0/8))
}

// step is the seconds of a step under a plan, if those of the probe were measured.
func (r *Recipe) step(p plan, measured float64) float64 {
	computing := r.slowest(p, measured)
	return computing + p.projecting(computing) + r.pause(p, computing)
}

// slowest is the seconds for which the slowest machine computes in such a step.
func (r *Recipe) slowest(p plan, measured float64) float64 {
	kinds, slowest := r.kinds(p.machines), 0.0
	strongest := slices.MaxFunc(kinds, byPower)
	for _, m := range kinds {
		slowest = max(slowest, r.computing(m, p, m.share(strongest, p.each), measured))
	}
	return slowest
}

// memory is the bytes that a machine needs under a plan.
func (r *Recipe) memory(p plan) int64 {
	return r.Needs.Shared + int64(p.each)*(r.Needs.Lane+int64(p.images)*r.Needs.Picture)
}

func (r *Recipe) fits(p plan) bool {
	return r.request.Memory == 0 || float64(r.memory(p)) <= usable*float64(r.request.Memory)
}

// choose finds the plan. Each kind of projection costs about a point of accuracy, which twice the epochs win back, or fewer in a very short job. So a job
// with minutes to spare never gets one.
func (r *Recipe) choose(measured float64) {
	const few = 10 // epochs
	all := r.plans()
	if r.plan = r.best(slices.Clone(all), measured); !r.request.fineTuned || r.request.dense || r.Needs.Projections == 0 {
		return
	}
	epochs := func(p plan) float64 {
		return min(r.mostEpochs(), r.seconds(r.price(measured))/r.step(p, measured)*float64(p.batch())/float64(r.request.epoch()))
	}
	consider := func(p plan, worthIfFew float64) {
		if now := epochs(r.plan); epochs(p) > 2*now || now < few && epochs(p) > worthIfFew*now {
			r.plan = p
		}
	}
	for i := range all {
		all[i].projected = all[i].machines > 1
	}
	consider(r.best(all, measured), worthRank)
	lean := r.plan
	lean.lean = lean.projected && r.Needs.Lean > 0
	consider(lean, worthLean)
}

// best returns the fastest plan that fits into memory and leaves the job enough steps. Of those that are nearly as fast on the same machines, it takes the
// one that learns best: with the smallest batch, or the largest lanes if batch norms are trained.
func (r *Recipe) best(all []plan, measured float64) plan {
	seconds := r.seconds(r.price(measured))
	return r.bestWith(all, measured, func(p plan) float64 {
		return min(seconds/r.step(p, measured), r.mostEpochs()*float64(r.request.epoch()/p.batch()))
	})
}

// bestWith is best, given how many steps the job would have under each plan.
func (r *Recipe) bestWith(all []plan, measured float64, steps func(plan) float64) plan {
	w, first := r.request, all[0]
	lanes := *r
	lanes.request.update = 0 // a larger batch saves updates, which is no gain, since the student learns by them
	speed := func(p plan) float64 { return float64(p.batch()) / lanes.step(p, measured) }
	if all = slices.DeleteFunc(all, func(p plan) bool { return !r.fits(p) }); len(all) == 0 {
		return first
	}
	// A batch may grow as long as the job keeps enough steps. A job that never has so many still gains from it, while the steps get hardly fewer.
	learning := func(p plan) float64 { return steps(p) * float64(p.batch()) / (w.criticalBatch + float64(p.batch())) }
	allowed := max(first.batch(), slices.MaxFunc(all, func(a, b plan) int { return cmp.Compare(learning(a), learning(b)) }).batch())
	all = slices.DeleteFunc(all, func(p plan) bool { return p.batch() > allowed && steps(p) < w.leastSteps })
	fastest := slices.MaxFunc(all, func(a, b plan) int {
		return cmp.Or(cmp.Compare(speed(a), speed(b)), cmp.Compare(b.machines, a.machines))
	})
	nearly := 0.8
	if !w.steady { // smaller lanes cost accuracy
		nearly = 0.7
	} else if fastest.machines > 1 { // a fifth could be all that some of them add
		nearly = 0.9
	}
	least := nearly * speed(fastest)
	for _, p := range all {
		if p.machines == 1 && fastest.machines > 1 {
			least = max(least, speed(p))
		}
	}
	all = slices.DeleteFunc(all, func(p plan) bool { return p.machines != fastest.machines || speed(p) < least })
	return slices.MinFunc(all, func(a, b plan) int {
		if !w.steady {
			return cmp.Or(cmp.Compare(b.images, a.images), cmp.Compare(speed(b), speed(a)))
		}
		return cmp.Or(cmp.Compare(max(a.batch(), first.batch()), max(b.batch(), first.batch())), cmp.Compare(speed(b), speed(a)))
	})
}

// Probe returns the overrides of the job whose steps are to be measured for the next Fit: one machine's share of a step, or as much of it as the
// measuring threads compute at once. It leaves out feature extraction. fresh says whether it differs from the probe before.
func (r *Recipe) Probe() (overrides []string, fresh bool) {
	before := r.probe
	r.probe = alone(min(r.plan.each, max(2, r.request.Measuring)), r.plan.images)
	return r.overrides(r.probe), r.probe != before
}

// Warnings say where the job and the machines do not suit each other.
func (r *Recipe) Warnings() (all []string) {
	all = r.roomWarnings()
	if w := r.request; r.plan.machines < w.Workers {
		why := "more would need a larger batch, which leaves too few steps to learn well"
		if w.largestBatch == 0 {
			why = "more would need smaller lanes, which costs accuracy when batch norms are trained"
		}
		all = append(all, fmt.Sprintf("only %d of the %d machines can speed up training: %s, or would lose their gain to a network of %s",
			r.plan.machines, w.Workers, why, Rate(r.network())))
	}
	return all
}
