package recipe

import (
	"fmt"
	"slices"

	"pupil/internal/base/plural"
)

// This file fits a job to a machine with little memory or disk.

// Economise makes the job a step smaller if its Needs do not fit into the memory, and reports whether it has. The Needs must then be found again.
// The batch is halved first, but only the smallest student gets a batch so small that its steps are mostly noise.
func (r *Recipe) Economise() bool {
	const fair, least = 16, 4 // images of a batch
	if slices.ContainsFunc(r.plans(), r.fits) {
		return false
	}
	halve := func(floor int) bool {
		p := r.request.smallest
		if p.batch() <= floor || r.request.Overrides.SetBatch() {
			return false
		}
		p = r.request.smallestPlan(p.batch() / 2)
		r.request.smallest, r.plan, r.probe = p, p, p
		r.write()
		return true
	}
	if !halve(fair) && !r.Faster() && !halve(least) {
		return false
	}
	r.economised = true
	return true
}

// usualCheckpoints is the default of checkpoint.keep.
const usualCheckpoints = 3

// RunBytes is about how much disk the job's run takes at least.
func (w Requirements) RunBytes() int64 { return w.runBytes(1) }

// runBytes is the disk that a run takes if it keeps so many recent checkpoints, besides the best one and the one that is being written.
func (w Requirements) runBytes(checkpoints int64) int64 {
	const (
		saved    = 16   // bytes of a weight in a checkpoint, with the optimiser's state and the new head
		students = 12   // and in the measured and the finished student
		rest     = 20e6 // for logs, features and the evaluation
	)
	if w.Start == nil {
		return rest
	}
	return rest + w.Start.Weights*(students+saved*(checkpoints+2))
}

// cramped reports whether the disk has no room for the usual number of checkpoints, and the user has left that number open.
func (w Requirements) cramped() bool {
	return w.Disk > 0 && w.Disk < w.runBytes(usualCheckpoints) && !w.Overrides.SetCheckpoints()
}

// roomWarnings say what the job has given up for lack of memory or disk, and whether that will do.
func (r *Recipe) roomWarnings() (all []string) {
	w := r.request
	if !r.fits(r.plan) {
		all = append(all, fmt.Sprintf("a worker needs up to %s for this job, but the machine has %s; if it runs out of memory, lower batch or student.size in the job file",
			plural.Bytes(int64(float64(r.memory(r.plan))/usable)), plural.Bytes(w.Memory)))
	} else if r.economised {
		all = append(all, fmt.Sprintf("to fit into %s of memory, the student trains on batches of %d at %d pixels; more memory may give a better one",
			plural.Bytes(w.Memory), r.plan.batch(), r.rung.trained()))
	}
	if w.Disk > 0 && w.Disk < w.RunBytes() {
		all = append(all, fmt.Sprintf("the run needs about %s, but its disk has only %s free; make room, or it may fail to save", plural.Bytes(w.RunBytes()), plural.Bytes(w.Disk)))
	} else if w.cramped() {
		all = append(all, fmt.Sprintf("the disk has only %s free, so the run keeps one recent checkpoint instead of three", plural.Bytes(w.Disk)))
	}
	return all
}
