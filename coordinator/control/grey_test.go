package control_test

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/internal/job/wire"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testline"
	"pupil/worker/agent"
)

// endless returns a trainer whose run outlasts a test, at little cost.
func endless() *trainer { return &trainer{steps: 1 << 30, every: 10 * time.Millisecond} }

// stepsOn waits until the run has made a few steps in a generation of just these workers.
func (s *site) stepsOn(workers ...string) control.Status {
	s.t.Helper()
	return s.until("steps on "+strings.Join(workers, ", "), func(st control.Status) bool {
		r := st.State.Run("a")
		if r == nil || st.Report == nil || len(r.Plan.Members) != len(workers) || len(r.Spans) == 0 {
			return false
		}
		span := r.Spans[len(r.Spans)-1]
		return span.Generation == st.Generation && st.Step > span.From+3 && !slices.ContainsFunc(workers, func(id string) bool { return r.Plan.Rank(id) < 0 })
	})
}

// event waits for an event about a worker that contains all the parts.
func (s *site) event(worker string, parts ...string) control.Status {
	s.t.Helper()
	return s.until("an event with "+strings.Join(parts, ", "), func(st control.Status) bool {
		return slices.ContainsFunc(st.Events, func(e cluster.Event) bool {
			return e.Worker == worker && !slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(e.Text, p) })
		})
	})
}

func unusedAddress(t *testing.T) string {
	t.Helper()
	address, err := freeport.Address("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	return address
}

func listening(listen, advertise string) func(*agent.Config) {
	return func(c *agent.Config) { c.RingListen, c.RingAdvertise = listen, advertise }
}

// A newcomer that the others cannot reach costs no generation before that is known. Then only its own traffic goes through the broker, or it stays out.
func TestUnreachableNewcomer(t *testing.T) {
	t.Parallel()
	for _, plane := range []wire.DataPlane{wire.AutoPlane, wire.MeshPlane} {
		t.Run(string(plane), func(t *testing.T) {
			t.Parallel()
			s, train := start(t, t.TempDir(), over(plane)), endless()
			var direct atomic.Bool
			train.after = func(a agent.Assignment, _ int) error {
				if a.Size == 3 && a.Mesh != nil && slices.Equal(a.Mesh.Relayed, []int{2}) {
					direct.Store(true)
				}
				return nil
			}
			s.submit("a", 2)
			s.workAs("w0", train, listening("127.0.0.1:0", ""))
			s.workAs("w1", train, listening("127.0.0.1:0", ""))
			before := s.stepsOn("w0", "w1").Generation
			closed := unusedAddress(t)
			_, port, _ := net.SplitHostPort(closed)
			s.workAs("w2", train, listening("127.0.0.1:0", closed))
			if plane == wire.MeshPlane {
				if st := s.event("w2", "is idle", "has set it aside", closed, "open TCP port "+port); st.Generation != before {
					t.Errorf("generation %d, after %d", st.Generation, before)
				}
				return
			}
			s.event("w2", "goes through the broker", closed, "open TCP port "+port)
			if st := s.stepsOn("w0", "w1", "w2"); st.Generation != before+1 || !direct.Load() {
				t.Errorf("generation %d, after %d; the others stay on their mesh: %v", st.Generation, before, direct.Load())
			}
		})
	}
}

// A link that fails under a running ring is found long before the ring's deadline.
func TestLinkFailsOneWay(t *testing.T) {
	t.Parallel()
	s, train := start(t, t.TempDir(), func(c *control.Config) { c.DataPlane, c.RingDeadline = wire.AutoPlane, time.Hour }), endless()
	s.submit("a", 2)
	own := unusedAddress(t)
	line := testline.New(t, own)
	s.workAs("w0", train, listening("127.0.0.1:0", ""))
	s.workAs("w1", train, listening(own, line.Address))
	s.stepsOn("w0", "w1")
	line.Freeze()
	s.event("w1", "goes through the broker", "no answer")
	s.until("a plan that relays w1", func(st control.Status) bool { return len(st.State.Run("a").Plan.Relayed) == 1 })
	s.stepsOn("w0", "w1")
}

// A worker that the run is faster without gets no lane, and is tried again later.
func TestStraggler(t *testing.T) {
	t.Parallel()
	s, train := start(t, t.TempDir(), func(c *control.Config) { c.Decide.Backoff = time.Second }), endless()
	var slow atomic.Bool
	slow.Store(true)
	train.slow, train.slowness = func(worker string) bool { return worker == "w1" && slow.Load() }, 20
	s.submit("a", 1)
	s.works(2, train)
	s.event("w1", "is set aside", "one lane in 5s", "all 4 in 1s")
	slow.Store(false)
	s.until("a plan without w1", func(st control.Status) bool { return st.State.Run("a").Plan.Rank("w1") < 0 })
	s.stepsOn("w0", "w1")
}

// Lanes leave a worker that throttles once, and do not come back whenever it is fast for a while.
func TestThrottlingWorker(t *testing.T) {
	t.Parallel()
	s, train := start(t, t.TempDir(), nil), endless()
	var slow atomic.Bool
	slow.Store(true)
	train.slow = func(worker string) bool { return worker == "w1" && slow.Load() }
	s.submit("a", 2)
	s.works(2, train)
	st := s.until("lanes to move", func(st control.Status) bool { return len(st.Workers) == 2 && len(st.Workers[1].Lanes) == 1 })
	slow.Store(false)
	if later := s.until("several windows", func(now control.Status) bool { return now.Step > st.Step+200 }); later.Generation != st.Generation {
		t.Errorf("generation %d, after %d", later.Generation, st.Generation)
	}
}

// A newcomer stays only if the steps are no slower with it, whatever the cause.
func TestTrial(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		seconds float64 // of a step with it, after 1 without
		verdict string
	}{
		"faster":          {0.7, ""},
		"a little slower": {1.06, "takes 1.06s with it, and took 1s without"},
		"much slower":     {2, "takes 2s with it"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, train := start(t, t.TempDir(), nil), endless()
			train.stepSeconds = map[int]float64{1: 1, 2: test.seconds}
			s.submit("a", 1)
			s.work("w0", train)
			s.stepsOn("w0")
			s.work("w1", train)
			if test.verdict != "" {
				s.event("w1", "is set aside", test.verdict)
				s.stepsOn("w0")
				return
			}
			st := s.stepsOn("w0", "w1")
			if later := s.until("the trial's end", func(now control.Status) bool { return now.Step > st.Step+200 }); later.Generation != st.Generation {
				t.Errorf("generation %d, after %d", later.Generation, st.Generation)
			}
		})
	}
}

// hanging is a trainer that sends heartbeats, and nothing else.
type hanging struct{}

func (hanging) Train(ctx context.Context, _ agent.Assignment, _ agent.Session) (agent.Outcome, error) {
	<-ctx.Done()
	return agent.Outcome{}, context.Cause(ctx)
}

func TestNewcomerThatHangs(t *testing.T) {
	t.Parallel()
	s, train := start(t, t.TempDir(), func(c *control.Config) { c.Timeout, c.RingDeadline = time.Second, time.Hour }), endless()
	train.stepSeconds = map[int]float64{1: 0.01}
	s.submit("a", 1)
	s.work("w0", train)
	s.stepsOn("w0")
	s.work("w1", hanging{})
	s.event("w1", "is set aside", "no step has ended")
	s.stepsOn("w0")
}

// TestOvertakenHeartbeat: a heartbeat that arrives after later ones does not take a worker's steps back, which would give its pace a negative window.
func TestOvertakenHeartbeat(t *testing.T) {
	t.Parallel()
	s := start(t, t.TempDir(), func(c *control.Config) { c.Timeout = time.Minute })
	s.submit("a", 2)
	workers := []*raw{s.join("w0", "s0"), s.join("w1", "s1")}
	s.until("the plan", func(st control.Status) bool { return st.Phase == cluster.Running })
	after := func(w *raw, steps int) wire.Heartbeat {
		return wire.Heartbeat{Worker: w.id, Session: w.session, Generation: 1, Activity: wire.Training, Step: steps, Timed: steps}
	}
	for _, w := range workers {
		w.ask(wire.WorkerSubject(w.id, w.session), after(w, 9))
	}
	w, subject := workers[0], wire.WorkerSubject("w0", "s0")
	old, err := wire.Encode(after(w, 7))
	if err := cmp.Or(err, w.nc.PublishRequest(subject, w.nc.NewInbox(), old)); err != nil {
		t.Fatal(err)
	}
	w.ask(subject, wire.Noticed{Worker: "w0", Run: "a", Generation: 1, Text: "this comes after the old heartbeat"})
	s.until("both workers at step 9", func(st control.Status) bool { return st.Workers[0].Timed == 9 && st.Workers[1].Timed == 9 })
}
