package serve

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/owner"
	"pupil/coordinator/internal/relocate"
	"pupil/coordinator/internal/roster"
	"pupil/internal/base/system"
	"pupil/storage/location"
)

// moveCommand is what refusals tell the operator of a served folder to run.
const moveCommand = "coordinator storage move s3://BUCKET/runs"

// errMoved ends a server whose storage has moved, so that Run starts another with the new one.
var errMoved = errors.New("the storage has moved")

// unlessMoving refuses a request that writes to the storage while that is being moved.
func (s *server) unlessMoving(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.moving.TryRLock() {
			fail(w, refuse(api.Refused, "the cluster's storage is being moved; try again when coordinator storage move has ended"))
			return
		}
		defer s.moving.RUnlock()
		if errors.Is(context.Cause(s.ending), errMoved) {
			fail(w, errNoLeader)
			return
		}
		next(w, r)
	}
}

// writesFiles reports whether a route changes the storage.
func writesFiles(pattern string) bool {
	method, path, _ := strings.Cut(pattern, " ")
	return method != http.MethodGet && slices.ContainsFunc([]string{"/v1/files", "/v1/runs", "/v1/unused"}, func(p string) bool { return strings.HasPrefix(path, p) })
}

// moved is the move that has led to the present storage. It is the zero value if there was none.
func (s *server) moved() relocate.Move {
	if r := s.roster.record(); r.MovedFrom != "" && r.Storage == s.config.Storage {
		return relocate.Move{From: r.MovedFrom, To: r.Storage}
	}
	return relocate.Move{}
}

// followMove returns a submission that finds what it names in the storage's former folder.
func (s *server) followMove(in api.Submission) api.Submission {
	if m := s.moved(); m.From != "" && in.Spec != nil {
		in.Spec, in.Models, in.Storage = m.Spec(in.Spec), m.Models(in.Models), m.URL(in.Storage)
	}
	return in
}

// followStorage points the runs at the storage, if someone has moved or restored that to another place. The records come first, so that the next
// leader repeats an interrupted attempt.
func (s *server) followStorage(ctx context.Context) error {
	brief, cancel := context.WithTimeout(ctx, 30*time.Second) // a store that is down must not leave the cluster without a leader
	defer cancel()
	arrivals, err := relocate.Arrivals(brief, s.config.Storage, s.log.State().Runs)
	if err != nil {
		return err
	}
	foreign, err := s.leaveToOriginal(ctx, arrivals)
	if err != nil || len(arrivals) == 0 {
		return err
	}
	if err := relocate.Rewrite(ctx, slices.DeleteFunc(slices.Clone(arrivals), func(a relocate.Arrival) bool { return foreign[a.Storage] })); err != nil {
		return err
	}
	moved := cluster.Moved{To: location.Redact(s.config.Storage), Restart: true}
	for _, a := range arrivals {
		moved.Runs = append(moved.Runs, a.Submission)
	}
	s.logger.Info("the storage was moved", "from", location.Redact(arrivals[0].Move.From), "to", moved.To, "runs", len(arrivals))
	return s.log.Apply(ctx, moved)
}

// leaveToOriginal stops the runs that were not copied with the storage, if the original's cluster is alive. It returns the places of those runs.
func (s *server) leaveToOriginal(ctx context.Context, arrivals []relocate.Arrival) (map[string]bool, error) {
	if !s.isCopy.Load() {
		return nil, nil
	}
	foreign := map[string]bool{}
	for _, r := range s.log.State().Runs {
		if i := slices.IndexFunc(arrivals, func(a relocate.Arrival) bool { return a.Run == r.Run }); i >= 0 {
			r.Storage = arrivals[i].Storage
		} else if r.Phase.Over() {
			continue
		}
		refusal := s.mayWrite(ctx, r.Run, r.Storage)
		if foreign[r.Storage] = refusal != nil; refusal != nil && !r.Phase.Over() {
			if err := s.log.Apply(ctx, cluster.StopRequested{Run: r.Run, Reason: refusal.Error()}); err != nil {
				return nil, err
			}
		}
	}
	return foreign, nil
}

// moveStorage copies a single coordinator's folder to S3, and then works from there. Its last line has the outcome.
func (s *server) moveStorage(out *stream, r *http.Request, leader *control.Service) error {
	var in api.Move
	if err := decode(r, &in); err != nil {
		return err
	}
	if m := s.moved(); m.To == in.To && m.From != "" { // it was sent again
		return out.send(api.Move{To: m.To, Done: true})
	}
	if err := s.mayMove(in.To); err != nil {
		return err
	}
	if err := s.claim.Watch(r.Context(), in.To); errors.Is(err, owner.ErrTaken) { // the copy explains any other error
		return fmt.Errorf("%w; choose another prefix", err)
	}
	s.moving.Lock()
	defer s.moving.Unlock()
	if err := s.ending.Err(); err != nil { // another move came first
		return errNoLeader
	}
	state := s.log.State()
	if run := state.Active(); run != nil {
		return refuse(api.Refused, fmt.Sprintf("run %s is %s; wait for its end, or cancel it and resume it after the move", run.Run, run.Phase))
	}
	m := relocate.Move{From: s.config.Storage, To: in.To}
	result, err := s.copyStorage(out, r, m)
	if err == nil {
		result.Elsewhere, err = s.adopt(r, leader, m, state)
	}
	if err != nil && out.begun {
		return out.send(api.Move{Error: err.Error()})
	} else if err != nil {
		return refuse(api.Refused, err.Error())
	}
	s.logger.Info("the storage was moved", "from", m.From, "to", location.Redact(m.To))
	result.Done = true
	s.stop(errMoved)
	return out.send(result)
}

func (s *server) mayMove(to string) error {
	members, err := s.log.Members()
	switch {
	case err != nil:
		return err
	case !strings.HasPrefix(to, "s3://"):
		return refuse(api.Invalid, fmt.Sprintf("the new storage is %q; give s3://BUCKET/PREFIX", location.Redact(to)))
	case !location.Local(s.config.Storage):
		return refuse(api.Refused, "the storage is already in S3, at "+location.Redact(s.config.Storage)+"; only a folder can be moved")
	case len(members) > 1:
		return refuse(api.Refused, "only a single coordinator can move its storage; remove the others with coordinator members remove, and add them afterwards")
	}
	return nil
}

func (s *server) copyStorage(out *stream, r *http.Request, m relocate.Move) (api.Move, error) {
	folder, err := url.Parse(m.From)
	if err != nil {
		return api.Move{}, err
	}
	line := func(p relocate.Progress) api.Move {
		return api.Move{From: m.From, To: m.To, Files: p.Files, Private: p.Private, Bytes: p.Bytes, Total: p.Total}
	}
	var sent time.Time
	p, err := m.Copy(r.Context(), s.confine(system.FilePath(folder.Path)), func(p relocate.Progress) {
		if time.Since(sent) > time.Second/4 {
			sent, _ = time.Now(), out.send(line(p)) // if the client has gone, the context ends
		}
	})
	if errors.Is(err, relocate.ErrDestination) {
		err = fmt.Errorf("%w; the bucket must exist, and the process coordinator serve on %s needs the S3 keys and endpoint: put the keys in its "+
			"~/.aws/credentials, or restart it with PUPIL_S3_ACCESS_KEY and PUPIL_S3_SECRET_KEY", err, s.config.ID)
	}
	if err != nil {
		return api.Move{}, fmt.Errorf("%w; the cluster keeps its folder, and the same command continues the move", err)
	}
	return line(p), nil
}

// adopt points the runs and this coordinator at the copy. It returns the runs that still name another folder.
func (s *server) adopt(r *http.Request, leader *control.Service, m relocate.Move, state *cluster.State) (elsewhere []string, err error) {
	moved := cluster.Moved{To: location.Redact(m.To)}
	for _, run := range state.Runs {
		sub := run.Submission
		sub.Storage, sub.Spec = m.URL(sub.Storage), m.Spec(sub.Spec)
		moved.Runs = append(moved.Runs, sub)
		if slices.ContainsFunc([]string{sub.Storage, sub.Spec.Dataset.Train, sub.Spec.Dataset.Validation, sub.Spec.Dataset.Test}, location.Local) {
			elsewhere = append(elsewhere, sub.Run)
		}
	}
	if err := leader.Move(r.Context(), moved); err != nil {
		return nil, err
	}
	return elsewhere, s.roster.change(func(r *roster.Record) { r.Storage, r.MovedFrom = m.To, m.From })
}
