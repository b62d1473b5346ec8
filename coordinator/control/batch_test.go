package control_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"pupil/coordinator/control"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testlimit"
)

// Workers repeat their requests while the coordinator is held up in a write. Each gets into the log once, and so does none whose id is taken.
func TestRepeatedRequestsAreWrittenOnce(t *testing.T) {
	t.Parallel()
	const workers, repeats = 16, 10
	var joins atomic.Int32
	writing, written := make(chan struct{}), make(chan struct{})
	s := start(t, t.TempDir(), func(c *control.Config) {
		c.OnCommand = func(kind string) {
			if kind == "join" && joins.Add(1) == 1 {
				close(writing)
				<-written
			}
		}
	})
	s.until("the service", func(control.Status) bool { return true })
	var all []*raw
	for i := range workers {
		w := s.as(fmt.Sprint("w", i), "first")
		data, err := wire.Encode(w.registration())
		for n := 0; n < repeats && err == nil; n++ {
			err = w.nc.Publish(wire.WorkerSubject(w.id, w.session), data)
		}
		if err != nil || w.nc.Flush() != nil {
			t.Error("the requests were not sent:", err)
		}
		if all = append(all, w); i == 0 {
			testlimit.Receive(t, writing, "the first write")
		}
	}
	close(written)
	for _, w := range all {
		if _, ok := w.ask(wire.WorkerSubject(w.id, w.session), w.registration()).(wire.Registered); !ok {
			t.Errorf("worker %s is not taken in", w.id)
		}
	}
	twin := s.as("w0", "second")
	if refused, ok := twin.ask(wire.WorkerSubject(twin.id, twin.session), twin.registration()).(wire.Refused); !ok || !refused.Retry || joins.Load() != workers {
		t.Errorf("%d joins were written, and a second w0 gets %+v", joins.Load(), refused)
	}
}
