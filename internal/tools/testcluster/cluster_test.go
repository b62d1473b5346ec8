//go:build cluster

package testcluster_test

import (
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestClusterUse: what is asked in a wrong way gets an answer that says so.
func TestClusterUse(t *testing.T) {
	t.Parallel()
	c := testcluster.StartCluster(t, 1)
	for _, x := range []struct {
		args    []string
		code    int
		message string
	}{
		{[]string{"status", "gone"}, 2, "no run gone.*coordinator list"},
		{[]string{"cancel", "gone"}, 2, "no run gone"},
		{[]string{"audit", "gone"}, 2, "no run gone"},
		{[]string{"events", "--run", "gone"}, 2, "no run gone"},
		{[]string{"audit"}, 2, "give either the name of a run"},
		{[]string{"members", "add", "c9"}, 2, "id=host:port"},
		{[]string{"members", "remove", "c0"}, 1, "last one"},
		{[]string{"submit", demo, "--set", "steps=3", "--storage", "http://nowhere"}, 2, "supported"},
		{[]string{"submit", demo, "--resume"}, 2, "--run NAME"},
		{[]string{"submit"}, 2, "needs one job file"},
		{[]string{"submit", "--run", "gone", "--resume"}, 2, "no run gone"},
	} {
		_, messages, code := c.Do(x.args...)
		if code != x.code {
			t.Errorf("%v: exit code %d, want %d\n%s", x.args, code, x.code, messages)
		}
		expect(t, messages, x.message)
	}
	var members []struct {
		ID     string `json:"id"`
		Leader bool   `json:"leader"`
	}
	if c.JSON(&members, "members", "list"); len(members) != 1 || members[0].ID != "c0" || !members[0].Leader {
		t.Errorf("members %+v", members)
	}
	c.StartWorker("w0")
	until(t, c, func(s status) bool { return len(s.Workers) == 1 && s.Workers[0].ID == "w0" })
	// A run that waits for workers ends at once, and continues with --resume.
	var run struct{ Phase, Reason string }
	submit := []string{"submit", demo, "--run", "a", "--min-workers", "2", "--set", "steps=3"}
	if c.JSON(&run, submit...); run.Phase != "waiting" {
		t.Errorf("submitted: %+v", run)
	}
	if c.JSON(&run, "cancel", "a", "--reason", "enough"); run.Phase != "stopped" || run.Reason != "enough" {
		t.Errorf("cancelled: %+v", run)
	}
	if c.JSON(&run, append(submit, "--resume")...); run.Phase != "waiting" {
		t.Errorf("resumed: %+v", run)
	}
}
