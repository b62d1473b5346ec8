package serve

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"pupil/coordinator/control"
	"pupil/internal/base/sleep"
	"pupil/internal/job/wire"
)

// publicAddresses are where workers and users reach the members: this one first, and last those that do not answer it.
func (s *server) publicAddresses() []string {
	all, silent := slices.Clone(s.config.PublicAddresses), s.log.Silent()
	var last []string
	for _, m := range s.others() {
		if slices.Contains(silent, m.ID) {
			last = append(last, m.Public...)
		} else {
			all = append(all, m.Public...)
		}
	}
	return append(all, last...)
}

// pollTime is how long a request for the coordinators waits for a change. Proxies end connections that are silent for a minute.
const pollTime = 25 * time.Second

// coordinators tells a worker where the coordinators are, once that differs from what it knows.
func (s *server) coordinators(out *stream, r *http.Request, _ *control.Service) error {
	ctx, cancel := context.WithTimeout(r.Context(), pollTime)
	defer cancel()
	q := r.URL.Query()
	var c wire.Coordinators
	if process := q.Get("process"); process != "" {
		name, _, _ := s.owner(r.Header.Get("Authorization"))
		c.Twin = s.holders.enter(name, process)
		defer s.holders.leave(name, process)
	}
	for {
		c.Addresses = s.publicAddresses()
		if !q.Has("known") || strings.Join(c.Addresses, " ") != q.Get("known") || c.Twin != "" && q.Get("warned") == "" || sleep.For(ctx, learnPause) != nil {
			return out.send(c)
		}
	}
}

// holders notes which process is waiting in coordinators, for each token that only one process should have.
type holders struct{ processes sync.Map }

// enter returns another process that holds the token, or "".
func (h *holders) enter(token, process string) string {
	if holder, _ := h.processes.LoadOrStore(token, process); holder != process {
		return holder.(string)
	}
	return ""
}

func (h *holders) leave(token, process string) { h.processes.CompareAndDelete(token, process) }
