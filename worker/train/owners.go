package train

import (
	"cmp"
	"slices"
	"time"

	"pupil/internal/base/subset"
)

// owners are the ranks that find a matrix's factor for all.
type owners struct{ publisher, checker int }

// leastOwners is the number of workers from which two owners for each matrix save work.
const leastOwners = 3

// owners divides the matrices among some workers. The costliest matrix comes first, and each goes to the two that have the least to do.
func (d *directions) owners(workers int) []owners {
	order := subset.All(len(d.matrices))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(d.matrices[b].Work(), d.matrices[a].Work()) })
	all, work, ranks := make([]owners, len(order)), make([]int, workers), subset.All(workers)
	for _, i := range order {
		slices.SortStableFunc(ranks, func(a, b int) int { return cmp.Compare(work[a], work[b]) })
		all[i] = owners{ranks[0], ranks[1]}
		work[ranks[0]] += d.matrices[i].Work()
		work[ranks[1]] += d.matrices[i].Work()
	}
	return all
}

// sharing decides whether a generation's workers share the optimiser's work. That saves computing but adds traffic, so it pays on small machines and not
// on a slow network. No bit depends on it, so rank 0 now and then times a few steps of each kind, and asks for the faster one.
type sharing struct {
	agreed    bool // for the next step
	steps     int  // of the generation
	last      time.Time
	advantage time.Duration // of sharing, over the recent trials
}

// The trials of sharing, in steps. Each has two blocks, one of either kind. The first step of a block is not timed, since work spills over from the step before.
const trialEvery, trialAfter, trialBlock = 200, 20, 6

// trial returns the block that a step of the generation is in, and the place in it. Other blocks than 0 and 1 are no part of a trial.
func trial(step int) (block, place int) {
	at := (step + trialEvery - trialAfter) % trialEvery
	return at / trialBlock, at % trialBlock
}

// wanted reports whether the step after the present one should be shared.
func (s *sharing) wanted() bool {
	if block, _ := trial(s.steps + 1); block < 2 {
		return block == 0
	}
	return s.advantage >= 0
}

// stepped notes the end of a step.
func (s *sharing) stepped(now time.Time) {
	switch block, place := trial(s.steps); {
	case block == 0 && place == 0:
		s.advantage /= 2
	case block == 0:
		s.advantage -= now.Sub(s.last)
	case block == 1 && place > 0:
		s.advantage += now.Sub(s.last)
	}
	s.steps, s.last = s.steps+1, now
}
