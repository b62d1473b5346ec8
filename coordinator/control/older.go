package control

import (
	"fmt"
	"strings"

	"pupil/coordinator/cluster"
	"pupil/internal/base/released"
)

// leaveOut keeps workers away from a run whose job has keys or values that their builds do not know: they could not work on it.
func (s *Service) leaveOut() {
	st := s.state
	for i := range st.Runs {
		r := &st.Runs[i]
		if r.Phase.Over() {
			continue
		}
		used := r.Spec.UsesAdded()
		if len(used) == 0 {
			continue
		}
		for _, w := range st.Workers {
			unknown := released.Unknown(used, w.Build, strings.Fields(w.JobKeys))
			if len(unknown) == 0 || w.Run != "" || w.UnfitFor(r.Run) {
				continue
			}
			why := fmt.Sprintf("its build, %s, does not support %s in the job; it needs a newer one", w.Build, strings.Join(unknown, ", "))
			if s.apply(cluster.Preparing{Worker: w.ID, Run: r.Run}) == nil {
				_ = s.apply(cluster.Prepared{Worker: w.ID, Session: w.Session, Run: r.Run, Error: why}) // refused only if it has gone
			}
		}
	}
}
