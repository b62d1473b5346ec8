package serve

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/purge"
	"pupil/coordinator/view"
	"pupil/internal/job/wire"
)

// storagePatience is how long a request waits for the storage if it can do without.
const storagePatience = 3 * time.Second

func (s *server) status(r *http.Request, leader *control.Service) (any, error) {
	st := leader.Status()
	if st.State == nil {
		return nil, errNoLeader
	}
	v := view.Status(s.config.ID, st)
	sizes, err := option(r, "sizes")
	if sizes {
		ctx, cancel := context.WithTimeout(r.Context(), storagePatience)
		defer cancel()
		for i, size := range purge.Sizes(ctx, s.config.Storage, st.State.Runs) {
			v.Runs[i].Bytes, v.Runs[i].UploadBytes = size.Own, size.Uploads
		}
	}
	return v, err
}

func (s *server) runs(r *http.Request, leader *control.Service) (any, error) {
	v, err := s.status(r, leader)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(v.(*api.Status).Runs, api.Run.Short), nil
}

func (s *server) run(r *http.Request, leader *control.Service) (any, error) {
	return s.detail(r.PathValue("run"), leader)
}

func (s *server) detail(name string, leader *control.Service) (*api.Detail, error) {
	st := leader.Status()
	if st.State == nil {
		return nil, errNoLeader
	}
	if d := view.Detail(s.config.ID, st, name); d != nil {
		return d, nil
	}
	return nil, refuse(api.NotFound, "there is no run "+name+"; coordinator list shows all runs")
}

// broker gives a session of a worker what it needs for the broker.
func (s *server) broker(r *http.Request, _ *control.Service) (any, error) {
	worker, session := r.URL.Query().Get("worker"), r.URL.Query().Get("session")
	if err := errors.Join(wire.CheckName("worker", worker), wire.CheckName("session", session)); err != nil {
		return nil, refuse(api.Invalid, err.Error())
	}
	users := s.config.Broker.Users()
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	a := users.WorkerAccess(worker, session, time.Now().Add(control.AccessLife), s.mark(token))
	return api.Broker{URL: s.config.Broker.URL(), User: a.User, Password: a.Password, DataPlane: s.config.DataPlane}, nil
}
