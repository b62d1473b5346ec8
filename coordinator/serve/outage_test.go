package serve_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/job"
)

// outage is an agent.Observer that says what the test stores in it.
type outage struct{ atomic.Value }

func (*outage) Begin(string, string, int64, *job.Spec) func() { return func() {} }

func (o *outage) Outage() string {
	text, _ := o.Load().(string)
	return text
}

// TestOutage follows a worker's outage into the run's status and events.
func TestOutage(t *testing.T) {
	t.Parallel()
	const away = "the storage does not answer"
	c, o := newCluster(t, 1), &outage{}
	c.observer = o
	if _, err := c.client.Submit(t.Context(), c.submission("a")); err != nil {
		t.Fatal(err)
	}
	c.work("w0", trainer{steps: 12, hold: func(int, int) { <-t.Context().Done() }})
	for _, text := range []string{"", away, ""} {
		o.Store(text)
		c.until("the reason "+text, func(s *api.Status) bool {
			r := s.Runs[0]
			return r.Reason == text && r.Stalled == (text != "") && (r.ETASeconds == 0) == r.Stalled
		})
	}
	events, enough := "", errors.New("enough")
	err := c.client.Events(t.Context(), 0, true, func(e *api.Event) error {
		if events += e.Text + "\n"; strings.HasPrefix(e.Text, "the storage answers again") {
			return enough
		}
		return nil
	})
	if !errors.Is(err, enough) || strings.Count(events, away) != 1 {
		t.Errorf("%v, after the events\n%s", err, events)
	}
}
