//go:build training

package testcluster_test

import (
	"slices"
	"strings"
	"testing"

	"pupil/internal/job/learned"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestHistory follows a student's images and settings through a renamed run, a cluster and a copy.
func TestHistory(t *testing.T) {
	t.Parallel()
	u := updater{t, clothes(t, 20)}
	history := func(student string, images int) {
		t.Helper()
		h, err := learned.Open(t.Context(), u.path(student))
		if err != nil || len(h.Images) != images || h.Incomplete || !slices.Contains(h.Settings, "--set=seed=5") || slices.Contains(h.Settings, "--set=steps=4") {
			t.Errorf("%s has %d images, not %d, or the wrong settings %q: %v", student, len(h.Images), images, h.Settings, err)
		}
	}
	u.move("few/train/1", "later/1")
	u.move("few/train/8", "later/8")
	first := u.do("train few/train first --teacher none --minutes 0.1 --start-from none --set steps=4 --set student.width=0.25 --set seed=5")
	u.move("first", "renamed")
	history("renamed/measured", 160-first.Init.HeldOut)
	history("renamed/student", 160)
	runIn(t, u.folder, testcluster.Build(t).Worker, "eval renamed --brief")

	u.move("renamed/student", "alone")
	cluster := testcluster.StartCluster(t, 1)
	cluster.StartWorker("w")
	var remote updated
	cluster.JSON(&remote, "train", u.path("later"), u.path("remote"), "--for-cluster", "--minutes", "0.1", "--teacher", "none", "--start-from", u.path("alone"), "--set", "steps=6")
	if job := string(testfile.Read(t, u.path("remote/job/job.yaml"))); !strings.Contains(job, "seed: 5") {
		t.Errorf("the next job has lost the seed:\n%s", job)
	}
	u.move("remote/student", "downloaded")
	history("downloaded", 200-remote.Init.HeldOut)
	if again := u.do("train few/train again --teacher none --minutes 0.1 --start-from downloaded --set steps=2"); again.Init.HeldOut > 0 {
		t.Errorf("%d images are held out that an ancestor has learned", again.Init.HeldOut)
	}
}
