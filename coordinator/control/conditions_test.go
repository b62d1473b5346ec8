package control_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/tools/testlimit"
	"pupil/worker/agent"
)

// heard is a log that reports a line with a text.
type heard struct {
	mu   sync.Mutex
	text string
	all  bytes.Buffer
	seen chan struct{}
}

func (h *heard) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := strings.Contains(h.all.String(), h.text)
	h.all.Write(p)
	if !before && strings.Contains(h.all.String(), h.text) {
		close(h.seen)
	}
	return len(p), nil
}

// TestWhyIdle: status, events and the worker's own log say why a worker is idle, and what a run waits for.
func TestWhyIdle(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), nil)
	s.submit("a", 1)
	train := &trainer{steps: 1 << 30}
	s.work("w0", train)
	s.until("steps", func(st control.Status) bool { return st.Step > 0 })
	const why = "a computes with generic kernels, and it with avx2"
	log := &heard{text: why, seen: make(chan struct{})}
	s.workAs("w1", train, func(c *agent.Config) {
		c.Kernel, c.Logger = "avx2", slog.New(slog.NewTextHandler(log, nil))
	})
	s.submit("b", 3)
	st := s.until("the events", func(st control.Status) bool {
		has := func(run, worker, text string) bool {
			return slices.ContainsFunc(st.Events, func(e cluster.Event) bool {
				return e.Run == run && e.Worker == worker && strings.Contains(e.Text, text)
			})
		}
		return has("", "w1", "is idle: "+why) && has("b", "", "waits for workers: 1 of 3 workers are free")
	})
	if w := st.Workers[1]; !strings.HasPrefix(w.Idle, why+"; b waits for more workers") || st.Workers[0].Idle != "" {
		t.Errorf("workers %+v", st.Workers)
	}
	if !strings.HasPrefix(st.Waiting["b"], "1 of 3 workers are free") || len(st.Waiting) != 1 {
		t.Errorf("runs wait for %q", st.Waiting)
	}
	testlimit.Receive(t, log.seen, "the reason in the worker's log")
}

// lacking is a trainer that cannot read a job's data.
type lacking struct{}

func (lacking) Train(context.Context, agent.Assignment, agent.Session) (agent.Outcome, error) {
	return agent.Outcome{}, errors.New("dataset.train: no such folder")
}

// TestLeftOut: a worker that cannot begin a run is left out of it, says so, and another one works on it to the end.
func TestLeftOut(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), nil)
	s.work("w0", lacking{})
	s.work("w1", &trainer{steps: 300})
	s.until("both workers", func(st control.Status) bool { return len(st.Workers) == 2 })
	s.submit("a", 1)
	s.until("the reason", func(st control.Status) bool { return strings.HasPrefix(st.Workers[0].Idle, "it could not start a") })
	st := s.over(cluster.Finished)
	if !slices.ContainsFunc(st.Events, func(e cluster.Event) bool {
		return e.Worker == "w0" && strings.Contains(e.Text, "left out of this run")
	}) {
		t.Errorf("events %+v", st.Events)
	}
}
