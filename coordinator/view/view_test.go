package view_test

import (
	"errors"
	"testing"
	"time"

	"pupil/coordinator/cluster"
	"pupil/coordinator/control"
	"pupil/coordinator/job"
	"pupil/coordinator/view"
	"pupil/coordinator/wire"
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
	does(cluster.Submit{Submission: cluster.Submission{Run: "r", Spec: &job.Spec{Lanes: 1}, MinWorkers: 1, Restore: -1}}, false)
	does(cluster.Join{Worker: "w0", Session: "s"}, false)
	does(cluster.Planned{Run: "r", Plan: cluster.Plan{Generation: 1, Members: []cluster.Member{{Worker: "w0", Lanes: []int{0}}}}}, false)
	does(cluster.Checkpointed{Run: "r", Generation: 1, Step: 10}, false)
	does(cluster.Noticed{Run: "r", Worker: "w0", Generation: 1, Text: wire.Unsaved(20, errors.New("no space left on device"))}, true)
	does(cluster.Noticed{Run: "r", Worker: "w0", Generation: 1, Text: "after step 20: 50% are classified correctly"}, true)
	does(cluster.Checkpointed{Run: "r", Generation: 1, Step: 20}, false)
}

// TestStalled: a run that is stalled says why, in place of its last rate.
func TestStalled(t *testing.T) {
	r := cluster.Run{Submission: cluster.Submission{Run: "r", Spec: &job.Spec{}}, Phase: cluster.Running, Plan: &cluster.Plan{Members: []cluster.Member{{}}}}
	st := control.Status{State: &cluster.State{Runs: []cluster.Run{r}}, Reports: map[string]*wire.Report{"r": {Step: 1, Total: 24, Images: 8, Seconds: 1}}}
	if v := view.Status("c0", st).Runs[0]; v.Stalled || v.ETASeconds != 23 {
		t.Errorf("%+v", v)
	}
	st.Stalled = map[string]string{"r": "the storage does not answer"}
	if v := view.Status("c0", st).Runs[0]; !v.Stalled || v.Reason != st.Stalled["r"] || v.ETASeconds != 0 || v.ImagesPerSecond != 0 {
		t.Errorf("%+v", v)
	}
}
