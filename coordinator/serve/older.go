package serve

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/base/released"
	"pupil/internal/job"
)

// jobKeys tells another coordinator which of the keys that came after the first release this build knows.
func jobKeys(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(job.Added()) // else the other side has gone
}

// readable refuses a job with a key that another coordinator does not know: it could not read the log any more.
func (s *server) readable(ctx context.Context, spec *job.Spec) error {
	used := spec.UsesAdded()
	if len(used) == 0 {
		return nil
	}
	announced, err := s.othersKeys(ctx)
	for _, id := range slices.Sorted(maps.Keys(announced)) {
		if unknown := released.Unknown(used, "", announced[id]); len(unknown) > 0 {
			return refuse(api.Refused, fmt.Sprintf("the build of coordinator %s does not know %s of the job; upgrade it first", id, strings.Join(unknown, ", ")))
		}
	}
	return err
}

// knownToAll returns the entries of job.Added that all coordinators and the given workers know.
func (s *server) knownToAll(ctx context.Context, workers []cluster.Worker) ([]string, error) {
	all, lacking := job.Added(), []string{}
	announced, err := s.othersKeys(ctx)
	for _, keys := range announced {
		lacking = append(lacking, released.Unknown(all, "", keys)...)
	}
	for _, w := range workers {
		lacking = append(lacking, released.Unknown(all, w.Build, strings.Fields(w.JobKeys))...)
	}
	return slices.DeleteFunc(all, func(key string) bool { return slices.Contains(lacking, key) }), err
}

// othersKeys returns the job keys that the other coordinators announce, by their ids. It leaves out those that do not answer, which are upgraded before
// they are started again.
func (s *server) othersKeys(ctx context.Context) (map[string][]string, error) {
	members, err := s.log.Members()
	if err != nil {
		return nil, err
	}
	client, announced := http.Client{Transport: s.pass, Timeout: 2 * time.Second}, map[string][]string{}
	for _, m := range members {
		if m.ID == s.config.ID {
			continue
		}
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.Address+"/v1/job-keys", nil)
		if err != nil {
			return nil, err
		}
		r.Header.Set("Authorization", "Bearer "+s.config.Token)
		answer, err := client.Do(r)
		if err != nil {
			continue
		}
		var known []string
		if answer.StatusCode != http.StatusOK || json.NewDecoder(answer.Body).Decode(&known) == nil {
			announced[m.ID] = known
		}
		_ = answer.Body.Close()
	}
	return announced, nil
}
