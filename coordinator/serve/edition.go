package serve

import (
	"context"
	"net/http"

	"pupil/coordinator/api"
	"pupil/coordinator/internal/roster"
	"pupil/internal/job"
)

// This file keeps coordinators and clients of other releases from the cluster's work. Package control does so for workers.

// checkMember refuses a coordinator of another release.
func (s *server) checkMember(d roster.Description) error {
	return job.CheckEdition("coordinator "+d.ID, d.Edition, "coordinator "+s.config.ID)
}

// checkCoordinators refuses new work while a coordinator of another release runs, since that might be unable to read it from the log. Such a coordinator
// keeps its vote, so that the coordinators can be replaced in any order.
func (s *server) checkCoordinators(ctx context.Context) error {
	for _, p := range s.otherMembers() {
		if d, err := s.askAt(ctx, p.Address, ""); err == nil {
			if err := s.checkMember(d); err != nil {
				return refuse(api.Refused, err.Error())
			}
		}
	}
	return nil
}

// sameEdition refuses the requests of Pupil's own programs if they are of another release. Only those send api.RequestID.
func sameEdition(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := job.CheckEdition("this program", r.Header.Get(api.EditionHeader), "the cluster"); err != nil && r.Header.Get(api.RequestID) != "" {
			fail(w, refuse(api.Refused, err.Error()))
			return
		}
		next(w, r)
	}
}
