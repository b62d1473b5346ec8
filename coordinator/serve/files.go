package serve

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/catalogue"
	"pupil/coordinator/internal/owner"
	"pupil/coordinator/internal/roster"
	"pupil/internal/base/system"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/checksum"
	"pupil/storage/location"
	"pupil/storage/served"
)

// fileUser stands for the roles that may use the storage. What each may do there is up to mayUse.
const fileUser cluster.Role = "submitter, worker"

// storageInfo describes the coordinators' storage.
func (s *server) storageInfo(_ *http.Request, leader *control.Service) (any, error) {
	if leader.Status().State == nil {
		return nil, errNoLeader
	}
	return served.Storage{URL: s.config.Storage, MaxUpload: s.config.maxUpload(), Served: s.servesWorkers(), Edition: job.Edition()}, nil
}

// servesWorkers reports whether workers may use the storage through the API. A folder must be one that every coordinator sees, or the files would be gone
// with the leader. S3 is served only in place of such a folder, so that workers need no keys after a move or a restore.
func (s *server) servesWorkers() bool {
	if !location.Local(s.config.Storage) {
		return s.moved().From != "" || s.wasServed.Load()
	}
	return !slices.ContainsFunc(s.others(), func(m roster.Member) bool { return !m.Shares })
}

// files serves the coordinators' storage.
func (s *server) files(w http.ResponseWriter, r *http.Request) {
	s.leading(w, r, func(leader *control.Service) {
		err := s.mayUse(r)
		if err != nil && leader.Status().State == nil { // what a worker may write is not known yet
			err = errNoLeader
		}
		if err != nil {
			fail(w, err)
			return
		}
		if parts := strings.SplitN(r.PathValue("key"), "/", 3); r.Method == http.MethodPut && len(parts) == 3 && checksum.NameOf("/"+parts[0]+"/"+parts[1]) != "" {
			defer s.leases.Receive(parts[0] + "/" + parts[1])()
		}
		s.serveFiles(w, r, s.config.Storage, func(key string) bool { return key != owner.File })
	})
}

// mayUse applies the rules of docs/security.md to a request for the storage.
func (s *server) mayUse(r *http.Request) error {
	_, role, _ := s.owner(r.Header.Get("Authorization"))
	folder, _, inFolder := strings.Cut(r.PathValue("key"), "/")
	uploads := r.Method == http.MethodPut && inFolder && (folder == wire.InputsFolder || folder == wire.FeaturesFolder)
	switch {
	case role == cluster.Joiner && !s.servesWorkers():
		return refuse(api.Forbidden, "the coordinators serve workers only a folder that all of them have; workers must reach "+location.Redact(s.config.Storage)+" themselves")
	case role == cluster.Joiner && r.Method != http.MethodGet && !s.workerMayWrite(r, r.PathValue("key")):
		return refuse(api.Forbidden, "a worker may only write the results, features and packed images of runs that have not ended")
	case role == cluster.Submitter && r.Method != http.MethodGet && !uploads:
		return refuse(api.Forbidden, fmt.Sprintf("a submitter may only upload, to %s/ and %s/", wire.InputsFolder, wire.FeaturesFolder))
	}
	return nil
}

// results serves what a run leaves for its user, wherever it is stored. A run that is no longer listed is sought in the coordinators' storage.
func (s *server) results(w http.ResponseWriter, r *http.Request) {
	s.leading(w, r, func(leader *control.Service) {
		name, state := r.PathValue("run"), leader.Status().State
		var place string
		var err error
		switch {
		case wire.CheckName("run", name) != nil:
			err = refuse(api.Invalid, wire.CheckName("run", name).Error())
		case state == nil:
			err = errNoLeader
		case state.Run(name) != nil:
			place = state.Run(name).Storage
		default:
			place, _, err = catalogue.Locate(r.Context(), s.config.Storage, name)
		}
		if key := r.PathValue("key"); err == nil && (key == catalogue.ConfigKey || key == catalogue.WeightsKey) { // a download asks for the first before it copies anything
			err = checkStudent(r.Context(), name, place)
		}
		if err != nil {
			fail(w, err)
			return
		}
		s.serveFiles(w, r, place, wire.IsResult)
	})
}

// checkStudent refuses to hand out a damaged student. serveFiles reports a run without any student.
func checkStudent(ctx context.Context, run, place string) error {
	b, err := buckets.Open(ctx, place)
	if err != nil {
		return err
	}
	s, err := catalogue.Verify(ctx, b)
	if errors.Is(err, storage.ErrUnavailable) {
		return refuse(api.NoLeader, err.Error()) // the client tries again
	}
	if err == nil && s.Fault != "" && (s.Weights != "" || len(s.Unreadable) > 0) {
		return refuse(api.Refused, fmt.Sprintf("run %s in %s is not whole: %s; coordinator submit --run %[1]s --resume writes the student again", run, location.Redact(place), s.Fault))
	}
	return err
}

// serveFiles serves the wanted keys of a place, but nothing outside it, and none of the coordinator's own files.
func (s *server) serveFiles(w http.ResponseWriter, r *http.Request, place string, wanted func(key string) bool) {
	bucket, err := buckets.Open(r.Context(), place)
	if err != nil {
		fail(w, err)
		return
	}
	inside := func(string) bool { return true }
	if u, err := url.Parse(place); err == nil && location.Local(place) {
		inside = s.confine(system.FilePath(u.Path))
	}
	accept := func(key, sum string) error { return s.acceptContent(r.Context(), bucket, key, sum) } // results are only read
	served.Server{Bucket: bucket, MaxUpload: s.config.maxUpload(), Accept: accept, Allow: func(key string) error {
		if !wanted(key) || !inside(key) {
			return fmt.Errorf("%w: the coordinator does not serve %s", served.ErrDenied, key)
		}
		return nil
	}}.ServeHTTP(w, r)
}

// confine returns a test of whether a key stays in a folder when links are followed, and clear of any private files that the folder contains.
func (s *server) confine(folder string) func(key string) bool {
	root := system.Resolve(folder)
	var private []string
	for _, path := range append([]string{s.config.Folder, filepath.Join(s.config.Folder, "raft"), roster.File(s.config.Folder)}, s.config.Private...) {
		if real := system.Resolve(path); path != "" && system.Within(real, root) && !system.Within(root, real) {
			private = append(private, real)
		}
	}
	return func(key string) bool {
		path := system.Resolve(filepath.Join(root, filepath.FromSlash(key)))
		return system.Within(path, root) && !slices.ContainsFunc(private, func(p string) bool { return system.Within(path, p) })
	}
}
