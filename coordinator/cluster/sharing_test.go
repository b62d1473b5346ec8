package cluster_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/internal/base/random"
	"pupil/internal/job"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testsweep"
)

const (
	tick     = 10 * time.Second // in which a worker adds one step to its run
	longTurn = 8 * time.Minute
	endless  = 1 << 20 // steps
)

// team is a cluster whose workers follow their orders.
type team struct {
	world
	waited map[string]time.Duration // by run, since it last had a worker
}

func newTeam(t *testing.T, seed uint64, workers int) *team {
	m := &team{world{t: t, seed: seed, r: random.New(random.PurposeTest, seed), state: cluster.New(), now: time.Unix(1e9, 0)}, map[string]time.Duration{}}
	for i := range workers {
		m.do(cluster.Join{Worker: fmt.Sprint("w", i), Session: "s", Kernel: "avx2", Threads: 1})
	}
	return m
}

// do applies a command and the decisions that follow, none of which may lose a step.
func (m *team) do(c cluster.Command) {
	m.t.Helper()
	for n := 0; c != nil; n++ {
		if err := m.state.Apply(m.now, c); err != nil || n > 50 {
			m.fatalf("decision %d, %+v: %v", n, c, err)
		}
		if s, ok := c.(cluster.Suspended); ok && !slices.Contains(m.state.Run(s.Run).Checkpoints, m.state.Run(s.Run).Position) {
			m.fatalf("%+v without a checkpoint", s)
		}
		d, _ := cluster.Decide(m.state, m.now, cluster.DefaultConfig())
		c = d.Command
	}
}

func (m *team) submit(name, submitter string, steps, least, priority int) {
	m.do(cluster.Submit{
		Run: name, Submitter: submitter, Spec: &job.Spec{Lanes: 8, Steps: steps}, MinWorkers: least, Priority: priority, Restore: -1,
	})
}

// work lets some time pass.
func (m *team) work(d time.Duration) {
	m.t.Helper()
	for range d / tick {
		m.now = m.now.Add(tick)
		before := m.state.Clone()
		for _, r := range before.Runs {
			if m.waited[r.Run] += tick; r.Phase == cluster.Running {
				m.step(r)
			}
		}
		for _, w := range before.Workers {
			if o := before.Order(w.ID); o.Instruction == cluster.See {
				m.waited[o.Run] = 0
				m.do(cluster.Looked{Worker: w.ID, Session: "s", Turn: o.Task.Turn, Images: 600, Done: o.Task.Shard == wire.Gather})
			} else if o.Instruction == cluster.Ready && !w.Prepared && o == m.state.Order(w.ID) {
				m.do(cluster.Prepared{Worker: w.ID, Session: "s", Run: o.Run})
			}
		}
	}
}

func (m *team) step(r cluster.Run) {
	members, generation := r.Plan.Members, r.Plan.Generation
	step := min(r.Spec.Steps, r.Position+len(members))
	m.waited[r.Run] = 0
	m.do(cluster.Committed{Run: r.Run, Generation: generation, Step: step, Left: tick * time.Duration((r.Spec.Steps-step)/len(members))})
	outcome := cluster.Yielded
	switch {
	case step == r.Spec.Steps:
		outcome = cluster.Finished
	case r.Handover:
		outcome = cluster.Stopped
		m.do(cluster.Checkpointed{Run: r.Run, Generation: generation, Step: step})
	case r.Yielding == "":
		return
	}
	for _, member := range members {
		m.do(cluster.Ended{Worker: member.Worker, Run: r.Run, Generation: generation, Outcome: outcome, Step: step})
	}
}

func (m *team) waits(run, want string) {
	m.t.Helper()
	if got := m.state.Waits(m.now, func(r *cluster.Run) time.Duration { return r.Left })[run].Reason; got != want {
		m.t.Errorf("%s %q, want %q", run, got, want)
	}
}

// TestSharingProperties gives unlike workers to unlike runs. No submitter of the top priority starves, no run overtakes one that must come first, and
// workers change hands only with the turn.
func TestSharingProperties(t *testing.T) {
	for seed := range testsweep.Choose[uint64](10, 40) {
		m := newTeam(t, seed, 0)
		workers := 1 + m.r.IntN(6)
		for i := range workers {
			m.do(cluster.Join{Worker: fmt.Sprint("w", i), Session: "s", Kernel: "avx2", Threads: 1 + m.r.IntN(2), Memory: int64(1 + m.r.IntN(4))})
		}
		first := map[string]string{} // each submitter's run of the top priority
		for i := range 2 + m.r.IntN(4) {
			sub := cluster.Submission{
				Run: fmt.Sprint("r", i), Submitter: fmt.Sprint("s", m.r.IntN(3)), Spec: &job.Spec{Lanes: 1 + m.r.IntN(6), Steps: endless},
				MinWorkers: 1 + m.r.IntN(2)*m.r.IntN(workers), Priority: -m.r.IntN(4) / 3, Restore: -1,
			}
			if m.r.IntN(3) == 0 {
				sub.Spec.Teacher = &job.Teacher{Head: job.Head{Fit: true}}
			}
			if err := m.state.Apply(m.now, cluster.Submit{Submission: sub}); err != nil {
				t.Fatal(err)
			}
			if sub.Spec.Lanes <= workers {
				m.state.Run(sub.Run).Need.Lane = int64(m.r.IntN(2))
			}
			if sub.Priority == 0 && first[sub.Submitter] == "" {
				first[sub.Submitter] = sub.Run
			}
			m.do(cluster.TookOver{Coordinator: "c"})
			m.work(tick * time.Duration(m.r.IntN(9)))
		}
		m.watch(first)
	}
}

// watch checks the properties for an hour.
func (m *team) watch(first map[string]string) {
	began, calm, turns := m.now, m.now, 0
	for range time.Hour / tick {
		generation, turn := m.state.Generation, m.state.Turn
		if m.work(tick); m.state.Turn != turn {
			calm, turns = m.now, turns+1
		}
		if slices.ContainsFunc(m.state.Workers, func(w cluster.Worker) bool { return w.Task.Run != "" }) {
			calm = m.now
		}
		settled := m.now.Sub(calm) > 8*tick
		if settled && m.state.Generation != generation || turns > 16 {
			m.fatalf("thrashing in turn %d: %+v", turns, m.state.Events[len(m.state.Events)-10:])
		}
		for _, run := range first {
			if m.waited[run] > 2*longTurn+time.Minute || settled && len(first) == 1 && m.waited[run] > 0 {
				m.fatalf("%s has waited for %s", run, m.waited[run])
			}
		}
		for i, r := range m.state.Runs {
			for _, q := range m.state.Runs[:i] {
				started := r.Phase == cluster.Running && r.Since.After(began) && r.Since.After(q.Since) // a run may keep workers that no other can use
				if settled && started && q.Submitter == r.Submitter && q.Priority == r.Priority && m.waited[q.Run] > 0 && len(first) > 1 {
					m.fatalf("%s has overtaken %s", r.Run, q.Run)
				}
			}
		}
	}
}

// TestShortJobs: a job of two minutes ends within five beside a long run, whichever came first, and a series of them leaves that run its share.
func TestShortJobs(t *testing.T) {
	for _, x := range []struct{ workers, least int }{{1, 1}, {2, 1}, {3, 1}, {3, 2}, {4, 4}, {8, 1}} {
		m, steps := newTeam(t, 0, x.workers), x.workers*int(2*time.Minute/tick)
		m.submit("first", "bob", steps, x.least, 0)
		m.work(time.Minute)
		m.submit("long", "anna", endless, x.least, 0)
		m.work(20 * time.Minute)
		for _, name := range []string{"second", "third"} {
			m.submit(name, "bob", steps, x.least, 0)
			m.work(5 * time.Minute)
		}
		for _, r := range m.state.Runs {
			if r.Run != "long" && (r.Phase != cluster.Finished || r.Since.Sub(r.Submitted) > 5*time.Minute) {
				t.Errorf("%+v: %s is %s after %s", x, r.Run, r.Phase, r.Since.Sub(r.Submitted))
			}
		}
		before := m.state.Run("long").Position
		for i := range time.Hour / tick {
			if m.work(tick); m.state.Runs[len(m.state.Runs)-1].Phase.Over() {
				m.submit(fmt.Sprint("r", int(i)), "bob", steps, x.least, 0)
			}
		}
		if share := float64(m.state.Run("long").Position-before) / float64(30*steps); share < 0.4 || share > 0.6 {
			t.Errorf("%+v: the long run had %.2f of the cluster", x, share)
		}
	}
}

func TestWaits(t *testing.T) {
	m := newTeam(t, 0, 1)
	m.submit("a", "anna", 1100, 1, 0)
	m.submit("a2", "anna", 10, 1, 0)
	m.submit("huge", "carl", 10, 2, 9)
	m.work(time.Minute)
	m.waits("a2", "waits for run a of anna: about 3 hours")
	m.waits("huge", "")
	m.submit("b", "bob", endless, 1, 0)
	m.waits("b", "waits for run a of anna to hand over workers")
	m.work(time.Minute)
	m.waits("a", "waits for run b of bob to end its turn: about 7 minutes")
	m.waits("a2", "waits for run a of anna: about 6 hours")
	m.do(cluster.Noticed{Run: "a2", Text: "it is urgent", Priority: new(1)})
	m.work(time.Minute)
	m.waits("b", "waits for run a2 of anna, which has a higher priority: about 50 seconds")
}

// TestEvaluationIsNotInterrupted: a stop that reaches the workers in their last step is withdrawn.
func TestEvaluationIsNotInterrupted(t *testing.T) {
	m := newTeam(t, 0, 1)
	m.submit("a", "anna", 1, 1, 0)
	m.submit("b", "bob", 1, 1, 1)
	before := m.state.Order("w0")
	m.do(cluster.Noticed{Worker: "w0", Run: "a", Generation: 1, Text: wire.Evaluating})
	if after := m.state.Order("w0"); before.Instruction != cluster.Halt || after.Instruction != cluster.Pause {
		t.Errorf("the orders are %+v and %+v", before, after)
	}
	m.waits("b", "waits for run a of anna to end its evaluation")
}

// TestSharingDuringAnUpgrade: a run's share has workers of one numerics, and nobody is disturbed while free workers suffice.
func TestSharingDuringAnUpgrade(t *testing.T) {
	m := newTeam(t, 0, 4)
	m.submit("a", "anna", endless, 1, 0)
	m.do(cluster.Join{Worker: "upgraded", Session: "s", Kernel: "avx2", Threads: 1, Numerics: 1})
	m.submit("b", "bob", endless, 1, 0)
	if m.work(3 * longTurn); m.state.Run("b").Phase != cluster.Running || m.state.Generation != 2 {
		t.Errorf("%+v", m.state.Events)
	}
}

// TestWaitsComeTrue: an estimate allows for the workers that the runs ahead will gain.
func TestWaitsComeTrue(t *testing.T) {
	for _, priority := range []int{0, 1} {
		m := newTeam(t, 0, 3)
		m.submit("a", "anna", 1000, 1, 0)
		m.submit("b", "bob", 100, 1, 0)
		m.submit("c", "carl", 100, 1, 0)
		m.submit("last", "anna", endless, 1, 0)
		m.work(2 * time.Minute)
		m.do(cluster.Noticed{Run: "b", Text: "a new priority", Priority: &priority})
		m.work(time.Minute)
		from, said := m.now, m.state.Waits(m.now, func(r *cluster.Run) time.Duration { return r.Left })["last"]
		m.work(2 * time.Hour)
		if waited := m.state.Run("last").Since.Sub(from); (waited - said.Time).Abs() > waited/20 {
			t.Errorf("the run %s, and started after %s", said.Reason, waited)
		}
	}
}

// TestWideRunReservesNothing: a run that the cluster is too small for holds up no other submitter or priority.
func TestWideRunReservesNothing(t *testing.T) {
	for priority, submitter := range map[int]string{-1: "anna", 0: "bob", 1: "anna"} {
		m := newTeam(t, 0, 1)
		m.submit("wide", submitter, 10, 2, priority)
		if m.submit("a", "anna", 10, 1, 0); m.state.Run("a").Phase != cluster.Running {
			t.Errorf("a run of %s with priority %d holds the worker", submitter, priority)
		}
	}
}

// TestBlockedRunLetsGo: a run that cannot save keeps its worker only while no other run needs that worker.
func TestBlockedRunLetsGo(t *testing.T) {
	for _, phases := range [][]cluster.Phase{{cluster.Waiting, cluster.Waiting, cluster.Failed}, {cluster.Stopped}} {
		m := newTeam(t, 0, 1)
		m.submit("a", "anna", endless, 1, 0)
		m.do(cluster.Checkpointed{Run: "a", Generation: 1})
		for i, want := range phases {
			priority, next := 1, fmt.Sprint("r", i)
			if want == cluster.Stopped {
				priority = 0
				m.do(cluster.StopRequested{Run: "a", Reason: "cancelled"})
			}
			m.do(cluster.Noticed{Worker: "w0", Run: "a", Generation: m.state.Generation, Text: "cannot save the last checkpoint"})
			m.now = m.now.Add(time.Minute)
			if m.do(cluster.TookOver{Coordinator: "c"}); m.state.Worker("w0").Run != "a" {
				t.Error("the run has lost a worker that nobody needs")
			}
			if m.submit(next, "anna", 1, 1, priority); m.state.Run("a").Phase != want || m.state.Worker("w0").Run != next {
				t.Fatalf("the run is not %s: %+v", want, m.state.Events)
			}
			m.work(tick)
		}
	}
}

// TestChangedPriorities: after each change, the workers go where the rules put them, and stay there.
func TestChangedPriorities(t *testing.T) {
	for _, x := range []struct {
		submitter string // of the later run
		workers   int
		equal     [2]int // the workers of the older and of the later run, once the later one has lost its lead
	}{{"anna", 1, [2]int{1, 0}}, {"anna", 3, [2]int{3, 0}}, {"anna", 10, [2]int{8, 2}}, {"bob", 1, [2]int{1, 0}}, {"bob", 4, [2]int{2, 2}}} {
		m := newTeam(t, 0, x.workers)
		expect := func(want [2]int) {
			t.Helper()
			m.work(time.Minute)
			generation, got := m.state.Generation, map[string]int{}
			m.work(2 * time.Minute)
			for _, w := range m.state.Workers {
				got[w.Run]++
			}
			if [2]int{got["older"], got["later"]} != want || m.state.Generation != generation {
				t.Errorf("%+v: the runs have the workers %v in generation %d, want %v in %d", x, got, m.state.Generation, want, generation)
			}
		}
		set := func(run string, priority int, want [2]int) {
			t.Helper()
			m.do(cluster.Noticed{Run: run, Text: "a new priority", Priority: &priority})
			expect(want)
		}
		most := min(x.workers, 8)
		olderFirst, laterFirst := [2]int{most, x.workers - most}, [2]int{x.workers - most, most}
		m.submit("older", "anna", endless, 1, 0)
		m.submit("later", x.submitter, endless, 1, 1)
		expect(laterFirst)
		set("later", 0, x.equal)
		set("older", -1, laterFirst)
		set("older", 0, x.equal)
		set("later", 2, laterFirst)
		set("older", 2, x.equal)
		set("later", 1, olderFirst)
	}
}
