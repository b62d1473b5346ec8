package cluster

import (
	"fmt"
	"slices"
)

// Tolerance is the share by which a worker may slow a run down before it is set aside.
const Tolerance = 0.05

// Stragglers returns the commands that set aside the members without which a run's steps would end sooner, however its lanes were spread. step is the
// seconds that one takes now, apart from waiting for images.
func (s *State) Stragglers(r *Run, paces []Pace, step float64) (commands []Noticed) {
	all := slowestFirst(names(r.Plan.Members), paces)
	if !s.enough(r, all) {
		return nil
	}
	weights := weigh(all, paces)
	// beyond returns the members that take longer than some seconds for a lane, as far as the run can spare them, and the computing of the rest.
	beyond := func(seconds float64) (slow []string, rest float64) {
		n := 0
		for weights[n] > seconds && s.enough(r, all[n+1:]) {
			n++
		}
		return all[:n], s.computing(r, all[n:], paces)
	}
	ideal := 0.0 // if members could go without lanes
	for i, lanes := range shares(r.Spec.Lanes, make([][]int, len(all)), weights, s.capacities(r, all), false) {
		ideal = max(ideal, float64(float64(lanes)*weights[i]))
	}
	slow, rest := beyond(ideal)
	note := ""
	if rest >= (1-Tolerance)*max(weights[0], s.computing(r, all, paces)) {
		// A throttled machine is also late with each message of the ring, which its pace does not show.
		if slow, rest = beyond(max(2*weights[len(all)-1], weights[0]/2)); rest >= step/2 {
			return nil
		}
		note = fmt.Sprintf(", but a step takes %.3gs", step)
	}
	for i, id := range slow {
		why := fmt.Sprintf("it computes one lane in %.3gs, and the other workers all %d in %.3gs%s", weights[i], r.Spec.Lanes, rest, note)
		commands = append(commands, Noticed{Worker: id, Run: r.Run, Text: why, Remedy: SetAside})
	}
	return commands
}

// Bottleneck returns the command that sets aside a member whose place in the ring costs more than its computing saves. network is the seconds of a step
// that all members waited for gradients, and suspect the member with a slow link, or "". The estimate is rough, so the gain must be a fifth.
func (s *State) Bottleneck(r *Run, paces []Pace, network float64, suspect string) (command Noticed, found bool) {
	all := slowestFirst(names(r.Plan.Members), paces)
	rest := slices.DeleteFunc(slices.Clone(all), func(id string) bool { return id == suspect })
	if suspect == "" { // the whole network is slow, so only a worker alone is sure to be rid of it
		suspect, rest = all[0], all[len(all)-1:]
	}
	now, without := longest(r.Plan.Members, weigh(names(r.Plan.Members), paces))+network, s.computing(r, rest, paces)
	if without >= (1-worth)*now {
		return command, false
	}
	why := fmt.Sprintf("a step waits %.3gs for the network and takes %.3gs, but would take about %.3gs on fewer workers", network, now, without)
	return Noticed{Worker: suspect, Run: r.Run, Text: why, Remedy: SetAside}, true
}
