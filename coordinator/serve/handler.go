package serve

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httputil"
	"strconv"
	"strings"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/internal/owner"
	"pupil/coordinator/raftlog"
	"pupil/coordinator/view"
	"pupil/internal/base/version"
)

// passed marks a request that another coordinator has passed on.
const passed = "Pupil-Passed-On-By"

// leading calls f on the leader, and elsewhere passes the request on to it.
func (s *server) leading(w http.ResponseWriter, r *http.Request, f func(*control.Service)) {
	if service := s.service.Load(); service != nil {
		if all := s.publicAddresses(); len(all) > 0 {
			w.Header().Set(api.CoordinatorsHeader, strings.Join(all, " "))
		}
		f(service)
		return
	}
	if text := s.trouble.Load(); text != nil && s.log.Leads() {
		fail(w, refuse(api.NoLeader, "the leader, "+s.config.ID+", cannot work: "+*text))
		return
	}
	leader, known := s.log.Leader()
	if err := s.log.Trouble(); err != nil && !known {
		fail(w, refuse(api.NoLeader, "the coordinator "+s.config.ID+" cannot write its log: "+err.Error()))
		return
	}
	if !known || leader.ID == s.config.ID || r.Header.Get(passed) != "" {
		fail(w, s.noLeader())
		return
	}
	proxy := &httputil.ReverseProxy{
		Transport: s.pass, FlushInterval: -1,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL.Scheme, p.Out.URL.Host = "http", leader.Address
			p.Out.Header.Set(passed, s.config.ID)
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			s.logger.Debug("the leader does not answer", "leader", leader.ID, "err", err)
			fail(w, errNoLeader)
		},
	}
	proxy.ServeHTTP(w, r)
}

// errNoLeader asks for patience.
var errNoLeader = refuse(api.NoLeader, "the coordinators have no leader at the moment; a majority must be up to elect one")

func refuse(code api.Code, text string) *api.Error { return &api.Error{Text: text, Code: code} }

// fail answers with an error.
func fail(w http.ResponseWriter, err error) { classify(err).Write(w) }

func classify(err error) *api.Error {
	var apiErr *api.Error
	switch {
	case errors.As(err, &apiErr):
		return apiErr
	case errors.Is(err, raftlog.ErrNotLeader), errors.Is(err, control.ErrClosed), errors.Is(err, raftlog.ErrClosed):
		return errNoLeader
	case errors.Is(err, cluster.ErrUnknown):
		return refuse(api.NotFound, err.Error())
	case errors.Is(err, cluster.ErrRefused), errors.Is(err, cluster.ErrStale), errors.Is(err, owner.ErrTaken):
		return refuse(api.Refused, err.Error())
	}
	return refuse(api.Internal, err.Error())
}

// decode reads a request's body.
func decode(r *http.Request, v any) error {
	d := json.NewDecoder(r.Body)
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return refuse(api.Invalid, "this build, "+version.String()+", cannot read the request: "+err.Error())
	}
	return nil
}

// stream writes lines of JSON as they come.
type stream struct {
	to      http.ResponseWriter
	control *http.ResponseController
	encoder *json.Encoder
	begun   bool
}

// begin sends the header, so that the other side knows that there is somebody.
func (s *stream) begin() error {
	s.to.Header().Set("Content-Type", "application/x-ndjson")
	s.begun = true
	s.to.WriteHeader(http.StatusOK)
	return s.control.Flush()
}

func (s *stream) send(v any) error {
	if !s.begun {
		s.to.Header().Set("Content-Type", "application/x-ndjson")
	}
	s.begun = true
	if err := s.encoder.Encode(v); err != nil {
		return err
	}
	return s.control.Flush()
}

// heartbeat is how often a stream sends an empty line when there is nothing to say: proxies end connections that are silent for a minute, or less.
const heartbeat = 15 * time.Second

// follow shows states as they come.
func (s *stream) follow(states <-chan control.Status, show func(control.Status) error) error {
	beat := time.NewTicker(heartbeat)
	defer beat.Stop()
	for {
		select {
		case st, more := <-states:
			if !more {
				return nil
			}
			if st.State == nil { // the service has only begun
				continue
			}
			if err := show(st); err != nil {
				return err
			}
		case <-beat.C:
			if !s.begun {
				continue
			}
			if _, err := s.to.Write([]byte("\n")); err != nil {
				return err
			}
			if err := s.control.Flush(); err != nil {
				return err
			}
		}
	}
}

// watch sends the status now and after each change.
func (s *server) watch(out *stream, r *http.Request, leader *control.Service) error {
	err := out.follow(leader.Watch(r.Context()), func(st control.Status) error { return out.send(view.Status(s.config.ID, st)) })
	if err == nil && !out.begun {
		return errNoLeader
	}
	return err
}

// events sends the events above a sequence, and with follow those to come.
func (s *server) events(out *stream, r *http.Request, leader *control.Service) error {
	q := r.URL.Query()
	var after uint64
	if text := q.Get("after"); text != "" {
		var err error
		if after, err = strconv.ParseUint(text, 10, 64); err != nil {
			return refuse(api.Invalid, "after is "+strconv.Quote(text)+"; give the sequence number of an event")
		}
	}
	follow := q.Get("follow") == "true"
	if follow {
		if err := out.begin(); err != nil {
			return err
		}
	}
	answered := false
	err := out.follow(leader.Watch(r.Context()), func(st control.Status) error {
		sent := after // one command may have several events, all of its sequence
		for _, e := range st.Events {
			if e.Sequence <= sent {
				continue
			}
			if err := out.send(e); err != nil {
				return err
			}
			after = e.Sequence
		}
		answered = true
		if !follow {
			return errSent
		}
		return nil
	})
	switch {
	case errors.Is(err, errSent):
		return nil
	case err == nil && !follow && !answered:
		return errNoLeader
	}
	return err
}

// errSent ends a stream that was to report once.
var errSent = errors.New("all events were sent")
