package view

import (
	"cmp"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/internal/job"
)

// networkShare is the part of a step from which on the network counts as its limit.
const networkShare = 0.25

// slowNetwork says how much of its newest step a run has lost to the network, or is nil if that is little. It goes by the worker that waited least for
// gradients: the others have also waited for that one to compute.
func slowNetwork(r *api.Run, spec *job.Spec, brokered bool) *api.SlowNetwork {
	if len(r.Workers) < 2 || r.ImagesPerSecond == 0 {
		return nil
	}
	least := slices.MinFunc(r.Workers, func(a, b api.Worker) int { return cmp.Compare(a.Exposed, b.Exposed) })
	share := min(1, least.Exposed/r.StepSeconds)
	if share < networkShare {
		return nil
	}
	var advice []string
	if brokered {
		advice = append(advice, "let the workers connect directly, not through the broker (--data-plane, --ring-listen)")
	}
	if spec.GradientRank == 0 {
		advice = append(advice, "set gradient_rank in a new job")
	}
	advice = append(advice, "use fewer workers (--max-workers)")
	return &api.SlowNetwork{Share: share, Advice: strings.Join(advice, ", or ")}
}
