package serve

import (
	"net/http"
	"strings"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
	"pupil/storage/location"
)

// lingering is how long after a run's end its workers may still write, as when one finishes a checkpoint of a run that has failed.
const lingering = time.Minute

// workerMayWrite reports whether a worker needs to put or delete a key of the coordinators' storage.
func (s *server) workerMayWrite(r *http.Request, key string) bool {
	if name, ok := strings.CutPrefix(key, wire.InputsFolder+"/probe-"); ok { // by which a worker finds out whether it shares the folder
		return r.ContentLength == 0 && !strings.Contains(name, "/")
	}
	return s.packsInto(key) || s.someRun(func(run *cluster.Run) bool {
		open := !run.Phase.Over() || time.Since(run.Since) < lingering
		if t := run.Spec.Teacher; open && t != nil && s.keyIn(key, t.Store) && featurePack.MatchString(key) {
			return true
		}
		folder, ok := location.Relative(run.Storage, s.config.Storage)
		file, inside := strings.CutPrefix(key, strings.TrimPrefix(folder+"/", "/"))
		return ok && inside && (wire.LogWorker(file) != "" || open && file != wire.RecordName && !strings.HasPrefix(file, "models/"))
	})
}

// someRun reports whether any run that the leader lists passes a test.
func (s *server) someRun(test func(*cluster.Run) bool) bool {
	leader := s.service.Load()
	if leader == nil {
		return false
	}
	if state := leader.Status().State; state != nil {
		for i := range state.Runs {
			if test(&state.Runs[i]) {
				return true
			}
		}
	}
	return false
}

// keyIn reports whether a key of the coordinators' storage is below a URL.
func (s *server) keyIn(key, url string) bool {
	folder, ok := location.Relative(url, s.config.Storage)
	return ok && (folder == "" || strings.HasPrefix(key, folder+"/"))
}
