package control_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// TestOlderWorker: a run whose job has a key that a worker's build does not know is handled by others. The older worker hears nothing of it, and an
// event says why.
func TestOlderWorker(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), func(c *control.Config) { c.Timeout = time.Minute })
	older := s.join("w0", "s1")
	sub := submission("a", 1)
	sub.Spec.Views.Mix = 0.2
	if err := s.service.Submit(t.Context(), sub); err != nil {
		t.Fatal(err)
	}
	s.until("the older worker to be left out", func(st control.Status) bool {
		return slices.ContainsFunc(st.Events, func(e cluster.Event) bool {
			return e.Worker == "w0" && strings.Contains(e.Text, "left out: its build, "+version+", does not support views.mix in the job")
		})
	})
	newer := s.as("w1", "s2")
	if _, err := newer.nc.ChanSubscribe(wire.PushSubject("w1", "s2"), newer.orders); err != nil {
		t.Fatal(err)
	}
	r := newer.registration()
	r.JobKeys = strings.Join(job.Added(), " ")
	if _, ok := newer.ask(wire.WorkerSubject("w1", "s2"), r).(wire.Registered); !ok {
		t.Fatal("worker w1 is not taken in")
	}
	newer.probe(0, wire.Idle, func(m wire.Message) bool {
		p, ok := m.(wire.Plan)
		return ok && len(p.Members) == 1 && p.Spec.Views.Mix == 0.2
	})
	older.beat(0, wire.Idle)
	for len(older.orders) > 0 {
		if m, err := wire.Decode((<-older.orders).Data); err != nil || reflect.TypeOf(m) != reflect.TypeFor[wire.Abort]() {
			t.Errorf("the older worker hears %+v, error %v", m, err)
		}
	}
}
