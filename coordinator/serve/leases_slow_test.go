//go:build slow

package serve_test

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/job/wire"
)

// TestTwoUsersPlan: two users share some photographs. The one behind a slow link loses no upload while she is there, and leaves nothing when she is killed.
func TestTwoUsersPlan(t *testing.T) {
	t.Parallel()
	var phases sync.WaitGroup // they mostly wait, so all run at once
	defer phases.Wait()
	for phase, request := range map[string]string{
		"uploading": "/manifest.json", "submitting": "/v1/runs", "waiting": "/v1/watch", "running": "/v1/watch", "finished": "/cancel",
	} {
		phases.Go(func() { t.Run(phase, func(t *testing.T) { killWhilePlanning(t, phase, request) }) })
	}
}

func killWhilePlanning(t *testing.T, phase, request string) {
	c, shared := newCluster(t, 1), photographs(t, 32)
	held, proceed := context.WithCancel(t.Context())
	defer proceed()
	c.work("w", trainer{steps: 2, hold: func(int, int) { <-held.Done() }})
	c.until("the worker", func(s *api.Status) bool { return len(s.Workers) == 1 })
	link, stalled, kill := c.slowLink(func(r *http.Request) bool { return strings.HasSuffix(r.URL.Path, request) && c.stored(".tar") >= 2 })
	slow, quick := c.planner(link), c.planner(c.client)
	other := sync.OnceValue(func() <-chan error { return c.trial(quick, shared, "") })
	running := func(s *api.Status) bool { return len(s.Runs) > 0 && s.Runs[0].Phase == cluster.Running }
	switch phase {
	case "waiting":
		other()
		c.until("the other user's run", running)
	case "finished":
		proceed()
	}
	killed := c.trial(slow, shared, photographs(t, 40))
	if <-stalled; phase == "running" {
		c.until("her run", running)
	}
	other()
	if _, err := c.client.DeleteUnused(t.Context(), false); err != nil || c.stored(".tar") != 2 {
		t.Errorf("%d of her 2 uploads are left; error %v", c.stored(".tar"), err)
	}
	if runs, err := c.client.Runs(t.Context()); len(runs) > 0 || err != nil {
		t.Errorf("the users' runs are %+v; error %v", runs, err)
	}

	kill()
	if <-killed; phase == "running" {
		c.until("her run to be cancelled", func(s *api.Status) bool { return !running(s) })
		proceed()
	}
	c.until("her photographs to go", func(*api.Status) bool { return c.stored(".tar") < 2 && c.stored("lease-") < 2 })
	proceed()
	if err := <-other(); err != nil || c.stored(".tar") != 1 || c.stored(wire.RecordName) != 1 {
		t.Errorf("the other user has %d uploads and %d runs; error %v", c.stored(".tar"), c.stored(wire.RecordName), err)
	}
	if quick.Release(t.Context()); c.stored("") > 0 {
		t.Errorf("%d files are left", c.stored(""))
	}
	err := c.client.Events(t.Context(), 0, false, func(e *api.Event) error {
		if strings.Contains(e.Run+e.Text, "trial") {
			t.Errorf("an event is about planning: %+v", e)
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
