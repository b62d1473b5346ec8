package view_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/view"
	"pupil/internal/job"
	"pupil/internal/job/wire"
)

// TestUnsaved: a run says that its storage does not take checkpoints, until it takes one.
func TestUnsaved(t *testing.T) {
	s, now := cluster.New(), time.Unix(1e9, 0)
	does := func(c cluster.Command, want bool) {
		t.Helper()
		now = now.Add(time.Second)
		if err := s.Apply(now, c); err != nil {
			t.Fatal(err)
		}
		r := view.Status("c0", control.Status{State: s}).Runs[0]
		if (r.Unsaved != "") != want {
			t.Errorf("after %+v the run says %q", c, r.Unsaved)
		}
	}
	does(cluster.Submit{Run: "r", Spec: &job.Spec{Lanes: 1}, MinWorkers: 1, Restore: -1}, false)
	does(cluster.Join{Worker: "w0", Session: "s"}, false)
	does(cluster.Planned{Run: "r", Plan: cluster.Plan{Generation: 1, Members: []cluster.Member{{Worker: "w0", Lanes: []int{0}}}}}, false)
	does(cluster.Checkpointed{Run: "r", Generation: 1, Step: 10}, false)
	does(cluster.Noticed{Run: "r", Worker: "w0", Generation: 1, Text: wire.Unsaved(20, errors.New("no space left on device"))}, true)
	does(cluster.Noticed{Run: "r", Worker: "w0", Generation: 1, Text: "after step 20: 50% are classified correctly"}, true)
	does(cluster.Checkpointed{Run: "r", Generation: 1, Step: 20}, false)
}

// TestStalled: a run that is stalled says why, in place of its last rate.
func TestStalled(t *testing.T) {
	r := cluster.Run{Run: "r", Spec: &job.Spec{}, Phase: cluster.Running, Plan: &cluster.Plan{Members: []cluster.Member{{}}}}
	st := control.Status{State: &cluster.State{Runs: []cluster.Run{r}}, Reports: map[string]*wire.Report{"r": {Step: 1, Total: 24, Images: 8, Seconds: 1}}}
	if v := view.Status("c0", st).Runs[0]; v.Stalled || v.ETASeconds != 23 {
		t.Errorf("%+v", v)
	}
	st.Stalled = map[string]string{"r": "the storage does not answer"}
	if v := view.Status("c0", st).Runs[0]; !v.Stalled || v.Reason != st.Stalled["r"] || v.ETASeconds != 0 || v.ImagesPerSecond != 0 {
		t.Errorf("%+v", v)
	}
}

// TestSlowNetwork: the network is the limit if all workers wait for it, and the advice is only what the run does not do yet.
func TestSlowNetwork(t *testing.T) {
	slow := func(rank int, brokered []string, exposed ...float64) *api.SlowNetwork {
		r := cluster.Run{Run: "r", Spec: &job.Spec{GradientRank: rank}, Phase: cluster.Running, Plan: &cluster.Plan{}}
		st := control.Status{Brokered: brokered, Reports: map[string]*wire.Report{"r": {Step: 1, Total: 24, Images: 8, Seconds: 2}}}
		for i, seconds := range exposed {
			id := fmt.Sprint("w", i)
			r.Plan.Members = append(r.Plan.Members, cluster.Member{Worker: id})
			st.Workers = append(st.Workers, control.WorkerStatus{ID: id, Run: "r", Rank: i, Times: wire.Times{Exposed: seconds}})
		}
		st.State = &cluster.State{Runs: []cluster.Run{r}}
		return view.Status("c0", st).Runs[0].SlowNetwork
	}
	if n := slow(0, nil, 1.5, 0.1); n != nil {
		t.Errorf("one worker waits for the other: %+v", n)
	}
	if n := slow(0, nil, 1.5, 1); n == nil || n.Share != 0.5 || !strings.Contains(n.Advice, "gradient_rank") || strings.Contains(n.Advice, "broker") {
		t.Errorf("whole gradients: %+v", n)
	}
	if n := slow(12, []string{"r"}, 1, 1); n == nil || strings.Contains(n.Advice, "gradient_rank") || !strings.Contains(n.Advice, "broker") {
		t.Errorf("projections through a broker: %+v", n)
	}
}
