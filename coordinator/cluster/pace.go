package cluster

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"
)

// Pace is how fast a worker is.
type Pace struct {
	Worker  string  `json:"worker"`
	Seconds float64 `json:"seconds"` // that a lane takes it in a step, with what it computes at the same time
}

// worth is how much sooner a step must end to be worth that lanes change hands.
const worth = 0.2

// Measured says how fast the members of a generation were over some steps. It is reported when lanes should move (State.Unbalanced):
// Decide has them move at the end of a step, and plans for the run go by it from then on. The result never depends on it.
type Measured struct {
	Run        string `json:"run"`
	Generation uint64 `json:"generation"`
	Paces      []Pace `json:"paces"`
}

func (Measured) kind() string { return "measured" }

func (c Measured) apply(s *State, _ time.Time) error {
	r, err := s.current(c.Run, c.Generation)
	if err != nil {
		return err
	}
	for _, p := range c.Paces {
		if r.Plan.Rank(p.Worker) < 0 || !(p.Seconds > 0) || math.IsInf(p.Seconds, 0) {
			return refuse(ErrRefused, "a lane takes worker %s %v seconds", p.Worker, p.Seconds)
		}
	}
	r.Paces = slices.Clone(c.Paces)
	return nil
}

// unlimited is the capacities of workers that could each hold all lanes.
func unlimited(lanes, workers int) []int { return slices.Repeat([]int{lanes}, workers) }

func names(members []Member) []string {
	workers := make([]string, len(members))
	for i, m := range members {
		workers[i] = m.Worker
	}
	return workers
}

// Unbalanced says whether a run's lanes should move at these paces: its steps would end sooner by a fifth, or they now take longer than they would
// without its slowest member.
func (s *State) Unbalanced(r *Run, paces []Pace) bool {
	all := names(r.Plan.Members)
	now, best := longest(r.Plan.Members, weigh(all, paces)), s.computing(r, all, paces)
	return best < (1-worth)*now || best < now && s.computing(r, slowestFirst(all, paces)[1:], paces) < (1-Tolerance)*now
}

// computing is how long the slowest of some workers would compute in a step, with the run's lanes spread by their paces; infinite if they are not enough.
func (s *State) computing(r *Run, workers []string, paces []Pace) float64 {
	if !s.enough(r, workers) {
		return math.Inf(1)
	}
	weights := weigh(workers, paces)
	return longest(planLanes(r.Spec.Lanes, workers, nil, weights, s.capacities(r, workers)), weights)
}

func slowestFirst(workers []string, paces []Pace) []string {
	seconds := map[string]float64{}
	for i, weight := range weigh(workers, paces) {
		seconds[workers[i]] = weight
	}
	sorted := slices.Clone(workers)
	slices.Reverse(sorted) // of equals, the one that came last
	slices.SortStableFunc(sorted, func(a, b string) int { return cmp.Compare(seconds[b], seconds[a]) })
	return sorted
}

// weigh gives each worker its pace; one that was not measured has the mean of the others.
func weigh(workers []string, paces []Pace) []float64 {
	mean := 1.0
	if len(paces) > 0 {
		mean = 0
		for _, p := range paces {
			mean += p.Seconds / float64(len(paces))
		}
	}
	weights := make([]float64, len(workers))
	for i, w := range workers {
		weights[i] = mean
		for _, p := range paces {
			if p.Worker == w {
				weights[i] = p.Seconds
			}
		}
	}
	return weights
}

// longest is the time that the slowest member takes.
func longest(members []Member, weights []float64) (seconds float64) {
	for i, m := range members {
		seconds = max(seconds, float64(float64(len(m.Lanes))*weights[i]))
	}
	return seconds
}

// slowest says in words which member the others wait for.
func (r *Run) slowest() string {
	by := func(a, b Pace) int { return cmp.Compare(a.Seconds, b.Seconds) }
	most, least := slices.MaxFunc(r.Paces, by), slices.MinFunc(r.Paces, by)
	if most.Seconds < least.Seconds/(1-worth) {
		return "no worker is slower than the others any more"
	}
	return fmt.Sprintf("worker %s is slow, it computes a lane in %.3gs and the fastest in %.3gs", most.Worker, most.Seconds, least.Seconds)
}

// paces are those of some workers in a run. The threads of one that was not measured count as much as those of the others.
func (s *State) paces(r *Run, workers []string) []Pace {
	mean, measured := 1.0, 0.0 // seconds that one thread takes for a lane, on so many workers
	for _, p := range r.Paces {
		if w := s.Worker(p.Worker); w != nil {
			measured++
			mean += (float64(p.Seconds*float64(max(1, w.Threads))) - mean) / measured
		}
	}
	paces := make([]Pace, len(workers))
	for i, id := range workers {
		paces[i] = Pace{id, mean}
		if k := slices.IndexFunc(r.Paces, func(p Pace) bool { return p.Worker == id }); k >= 0 {
			paces[i] = r.Paces[k]
		} else if w := s.Worker(id); w != nil {
			paces[i].Seconds /= float64(max(1, w.Threads))
		}
	}
	return paces
}

// spread returns planLanes by the run's paces.
func (s *State) spread(r *Run) func(int, []string, []Member) []Member {
	return func(lanes int, workers []string, previous []Member) []Member {
		return planLanes(lanes, workers, previous, weigh(workers, s.paces(r, workers)), s.capacities(r, workers))
	}
}

// imbalance says why the lanes of a run should move; "": they should stay.
func (s *State) imbalance(r *Run) string {
	workers := names(r.Plan.Members)
	paces := s.paces(r, workers)
	alike := len(r.Paces) == 0 && !slices.ContainsFunc(paces, func(p Pace) bool { return p.Seconds != paces[0].Seconds })
	switch {
	case alike && uneven(r.Plan.Members) && moved(r.Plan.Members, s.spread(r)(r.Spec.Lanes, workers, r.Plan.Members)) > 0:
		return "to spread the lanes evenly"
	case alike || !s.Unbalanced(r, paces):
		return ""
	case len(r.Paces) == 0:
		return "to spread the lanes by the workers' threads"
	}
	return "to move lanes: " + r.slowest()
}
