package cluster

// For the tests of lane plans, which no command reaches in all their forms.
var CheckLanes = checkLanes

// PlanLanes plans for workers of the same pace.
func PlanLanes(lanes int, workers []string, previous []Member) []Member {
	return planLanes(lanes, workers, previous, weigh(workers, nil), unlimited(lanes, len(workers)))
}

// PlanByPace plans for workers of different paces.
func PlanByPace(lanes int, workers []string, previous []Member, paces []Pace) []Member {
	return planLanes(lanes, workers, previous, weigh(workers, paces), unlimited(lanes, len(workers)))
}

// Uneven says whether a step of a plan would end sooner by a fifth at least if its lanes were spread by these paces.
func Uneven(members []Member, paces []Pace) bool {
	workers, lanes := names(members), 0
	for _, m := range members {
		lanes += len(m.Lanes)
	}
	weights := weigh(workers, paces)
	better := planLanes(lanes, workers, members, weights, unlimited(lanes, len(workers)))
	return longest(better, weights) < (1-worth)*longest(members, weights)
}
