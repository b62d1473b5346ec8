//go:build cluster

package testcluster_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// deleteAll deletes every run of a cluster whose storage is a folder, and expects only some files to be left.
func deleteAll(t *testing.T, c *testcluster.Cluster, want ...string) {
	t.Helper()
	var runs []api.Run
	c.JSON(&runs, "list")
	for _, r := range runs {
		c.JSON(&api.Deletion{}, "delete", r.Run)
	}
	var left []string
	testlimit.Until(t, "the worker to take back a log that it stored during the deletion", func() bool {
		left = filesIn(t, filepath.Join(c.Folder, "runs"))
		return !strings.Contains(strings.Join(left, " "), "/"+wire.LogsFolder+"/")
	})
	if !slices.Equal(left, want) {
		t.Errorf("after deleting %d runs, there are\n%q, want\n%q", len(runs), left, want)
	}
}

// TestDeleteLeavesNothing: delete removes all that any kind of run has written, and nothing else. The local runs of other tests cover more of a
// worker's files, since workers can write no file that delete does not know.
func TestDeleteLeavesNothing(t *testing.T) {
	t.Parallel()
	folder := clothes(t, 6)
	at := func(name string) string { return filepath.Join(folder, name) }
	labelClothes(t, at("few/train"))
	writeShapes(t, at("masks"), "masks", 12, 0)
	writeShapes(t, at("boxes"), "boxes", 12, 0)
	c := testcluster.StartCoordinators(t, 1)
	c.StartWorker("w0")
	do := func(want int, args string) {
		t.Helper()
		if _, said, code := c.Do(strings.Fields(args)...); code != want {
			t.Fatalf("%s: exit code %d\n%s", args, code, said)
		}
	}
	const short = " --for-cluster --workers 1 --network 10Gbit --minutes 0.1 --teacher none --set steps=2 --set batch=8 --set lanes=1"
	const tiny = short + " --start-from none --hold-out 0.25 --set student.width=0.25"
	const scenes = " --set student.size=32 --set student.resize=32"
	for task, images := range map[string]string{
		"classes": at("few/train"), "tags": at("few/train") + " --labels " + at("few/tags.csv"),
		"number": at("few/train") + " --task number --labels " + at("few/height.csv"), "masks": at("masks/few") + scenes, "boxes": at("boxes/few") + scenes,
	} {
		do(0, "train "+images+" "+at("out/"+task)+" --run "+task+tiny)
	}
	do(0, "update "+at("out/classes")+" "+at("few/test")+" --run updated"+short)
	pack := at("pack.yaml")
	testfile.Write(t, pack, []byte(`{name: pack, dataset: {train: "`+filepath.Join(c.Folder, "runs/@inputs/packed/train")+`"}, pack: {images: few/train}}`))
	do(0, "submit "+pack+" --run packed --wait")
	job := "submit " + at("out/classes/job/job.yaml") + " --set lanes=1 --set batch=8 --set student.width=0.25"
	do(1, job+" --run failed --wait --set steps=50 --set optimizer.learning_rate=1e30")
	do(0, job+" --run cancelled --set steps=1000000")
	until(t, c, func(s status) bool { return s.Runs[len(s.Runs)-1].Step > 0 })
	do(0, "cancel cancelled")
	until(t, c, func(s status) bool { return s.Runs[len(s.Runs)-1].Phase == "stopped" })
	do(3, "train "+at("few/train")+" "+at("out/again")+" --run cancelled --keep-cancelled"+tiny)

	written := strings.Join(filesIn(t, filepath.Join(c.Folder, "runs")), "\n")
	expect(t, written, "masks/exemplars/train/shard", "boxes/predicted.png", "number/predicted.svg", "updated/student/model", "packed/sample/shard",
		"cancelled/checkpoints/", "failed/run.json")
	var runs []api.Run
	if c.JSON(&runs, "list"); runs[0].Submitter != "the cluster's token" {
		t.Errorf("the submitter is %q", runs[0].Submitter)
	}
	own := []string{"classes/exemplars/train/holiday.jpg", "classes/notes.txt"}
	for _, name := range own {
		testfile.Write(t, filepath.Join(c.Folder, "runs", name), nil)
	}
	deleteAll(t, c, append([]string{"@cluster.json"}, own...)...)
}
