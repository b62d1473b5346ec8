package serve

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/job"
	"pupil/internal/base/released"
)

// jobKeys tells another coordinator which of the keys that came after the first release this build knows.
func jobKeys(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(job.Added()) // else the other side has gone
}

// readable refuses a job with a key that another coordinator does not know: it could not read the log any more. Those that do not answer are
// upgraded before they are started again.
func (s *server) readable(ctx context.Context, spec *job.Spec) error {
	used := spec.UsesAdded()
	if len(used) == 0 {
		return nil
	}
	members, err := s.log.Members()
	if err != nil {
		return err
	}
	client := http.Client{Transport: s.pass, Timeout: 2 * time.Second}
	for _, m := range members {
		if m.ID == s.config.ID {
			continue
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.Address+"/v1/job-keys", nil)
		if err != nil {
			return err
		}
		r.Header.Set("Authorization", "Bearer "+s.config.Token)
		answer, err := client.Do(r)
		if err != nil {
			continue
		}
		var known []string
		if answer.StatusCode == http.StatusOK {
			err = json.NewDecoder(answer.Body).Decode(&known)
		}
		_ = answer.Body.Close()
		unknown := released.Unknown(used, "", known)
		if err == nil && len(unknown) > 0 {
			return refuse(api.Refused, fmt.Sprintf("the build of coordinator %s does not know %s of the job; upgrade it first", m.ID, strings.Join(unknown, ", ")))
		}
	}
	return nil
}
