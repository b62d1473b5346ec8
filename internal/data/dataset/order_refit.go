package dataset

import "pupil/internal/base/random"

// Refit ends an Order with short epochs in which the held-out samples catch up. Each has all of them once, among about as many training samples, which
// are drawn anew each time so that the student does not forget these. Held-out sample i has the number Order.Count + i.
type Refit struct {
	From  int // the first step, counted from 0; it cuts the current epoch short
	Count int // held-out samples
}

// Has reports whether a step, counted from 0, is part of the refit.
func (r Refit) Has(step int) bool { return r.Count > 0 && step >= r.From }

// RefitSteps returns the length of an epoch of the refit. The Order must be valid.
func (o Order) RefitSteps() int {
	return min((2*o.Refit.Count+o.Batch-1)/o.Batch, (o.Count+o.Refit.Count)/o.Batch)
}

// Epoch returns the epoch of a step, the step's position in it, and the epoch's full length. The Order must be valid.
func (o Order) Epoch(step int) (epoch, within, steps int) {
	if !o.Refit.Has(step) {
		steps = o.StepsPerEpoch()
		return step / steps, step % steps, steps
	}
	step, steps = step-o.Refit.From, o.RefitSteps()
	return o.firstRefitEpoch() + step/steps, step % steps, steps
}

func (o Order) firstRefitEpoch() int {
	return (o.Refit.From + o.StepsPerEpoch() - 1) / o.StepsPerEpoch()
}

func (o Order) refits(epoch int) bool { return o.Refit.Count > 0 && epoch >= o.firstRefitEpoch() }

// refitRow returns the samples of an epoch of the refit, for all lanes.
func (o Order) refitRow(epoch int) []int {
	draws := random.New(random.PurposeOrder, o.Seed, uint64(epoch), 0)
	training, row := draws.Perm(o.Count), draws.Perm(o.RefitSteps()*o.Batch)
	for i, k := range row {
		if k < o.Refit.Count {
			row[i] = o.Count + k
		} else {
			row[i] = training[k-o.Refit.Count]
		}
	}
	return row
}
