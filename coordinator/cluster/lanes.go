package cluster

import (
	"slices"

	"pupil/internal/job/wire"
)

// planLanes spreads the lanes 0..lanes-1 over the workers, which come in the order of their ranks, so that the one that
// takes the longest takes as short as can be: weights says how long each takes for a lane. With equal weights each has
// lanes/len(workers) of them, or one more; with more workers than lanes, one or none. As few lanes as can be change
// their owner from those of the previous plan: a worker keeps what it had up to its share, and those that had the
// most get the larger shares. Lanes without an owner go to the workers in order, so that a first plan has ranges.
// No worker gets more than most, which leaves room for all lanes.
func planLanes(lanes int, workers []string, previous []Member, weights []float64, most []int) []Member {
	had := make([][]int, len(workers))
	for _, m := range previous {
		if i := slices.Index(workers, m.Worker); i >= 0 {
			had[i] = slices.DeleteFunc(slices.Clone(m.Lanes), func(l int) bool { return l >= lanes })
		}
	}
	share := shares(lanes, had, weights, most, true)
	members := make([]Member, len(workers))
	assigned := make([]bool, lanes)
	for i, w := range workers {
		kept := had[i][:min(len(had[i]), share[i])]
		members[i] = Member{Worker: w, Lanes: append(make([]int, 0, share[i]), kept...)}
		for _, l := range kept {
			assigned[l] = true
		}
	}
	next := 0
	for i := range members {
		m := &members[i]
		for len(m.Lanes) < share[i] {
			for assigned[next] {
				next++
			}
			m.Lanes = append(m.Lanes, next)
			next++
		}
		slices.Sort(m.Lanes)
	}
	return members
}

// takeOver gives the lanes that nobody of the previous plan's members has any more to those that have the fewest.
// The others stay where they are, so that what was computed for them in the current step counts. No worker keeps or gets more than most.
func takeOver(lanes int, workers []string, previous []Member, most []int) []Member {
	members := make([]Member, len(workers))
	assigned := make([]bool, lanes)
	for i, w := range workers {
		members[i] = Member{Worker: w, Lanes: []int{}}
		for _, m := range previous {
			if m.Worker == w {
				members[i].Lanes = slices.DeleteFunc(slices.Clone(m.Lanes), func(l int) bool { return l >= lanes })
			}
		}
		members[i].Lanes = members[i].Lanes[:min(len(members[i].Lanes), most[i])]
		for _, l := range members[i].Lanes {
			assigned[l] = true
		}
	}
	for l := range assigned {
		if assigned[l] {
			continue
		}
		least := -1
		for i, m := range members {
			if len(m.Lanes) < most[i] && (least < 0 || len(m.Lanes) < len(members[least].Lanes)) {
				least = i
			}
		}
		members[least].Lanes = append(members[least].Lanes, l)
	}
	for _, m := range members {
		slices.Sort(m.Lanes)
	}
	return members
}

// takeOver returns takeOver within the memory of a run's workers.
func (s *State) takeOver(r *Run) func(int, []string, []Member) []Member {
	return func(lanes int, workers []string, previous []Member) []Member {
		return takeOver(lanes, workers, previous, s.capacities(r, workers))
	}
}

// uneven says whether a member has more lanes than its even share, as after a takeOver.
func uneven(members []Member) bool {
	least, most := wire.MaxLanes, 0
	for _, m := range members {
		least, most = min(least, len(m.Lanes)), max(most, len(m.Lanes))
	}
	return most > least+1
}

// moved is the number of lanes that have another owner than before.
func moved(before, now []Member) (n int) {
	was := map[int]string{}
	for _, m := range before {
		for _, l := range m.Lanes {
			was[l] = m.Worker
		}
	}
	for _, m := range now {
		for _, l := range m.Lanes {
			if w, ok := was[l]; ok && w != m.Worker {
				n++
			}
		}
	}
	return n
}

// shares says how many lanes each worker has: one lane after the other goes to the worker that would have it done
// first, of several to the one that had the most before. With everyone, and lanes for all, each has one at least: a member
// without lanes would still hold the ring up, at a pace that nobody knows.
func shares(lanes int, had [][]int, weights []float64, most []int, everyone bool) []int {
	share := make([]int, len(had))
	if everyone && lanes >= len(had) {
		for i := range share {
			share[i] = 1
		}
		lanes -= len(had)
	}
	for range lanes {
		best := -1
		for i := range had {
			if share[i] >= most[i] {
				continue
			} else if best < 0 {
				best = i
			}
			a, b := float64(share[i]+1)*weights[i], float64(share[best]+1)*weights[best]
			if a < b || a == b && len(had[i]) > len(had[best]) {
				best = i
			}
		}
		share[best]++
	}
	return share
}

// checkLanes says whether different members run each of the lanes 0..lanes-1 exactly once.
func checkLanes(lanes int, members []Member) error {
	told := make([]wire.Member, len(members))
	for i, m := range members {
		told[i] = wire.Member{ID: m.Worker, Lanes: m.Lanes}
	}
	return wire.CheckLanes(lanes, told)
}
