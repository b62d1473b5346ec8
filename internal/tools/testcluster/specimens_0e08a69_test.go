//go:build integration

package testcluster_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/internal/ops/freeport"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// moreOf0e08a69 returns a copy of that release's folder "more", and programs that adopt its runs' kernels.
func moreOf0e08a69(t *testing.T) (testcluster.Binaries, string) {
	return testcluster.Build(t).With("PUPIL_KERNEL=auto"), filepath.Join(copyOf(t, "0e08a69"), "more")
}

// TestSpecimensOfCutStudents: shrunk and integer students resume to the release's weights, and can be updated and exported.
func TestSpecimensOfCutStudents(t *testing.T) {
	t.Parallel()
	b, more := moreOf0e08a69(t)
	in(t, b, more, "worker", "export", "integer/student", "--for", "micro", "--out", "micro")
	in(t, b, more, "coordinator", "update", "shrunk", "more", "updated", "--set", "steps=3")
	for _, run := range []string{"shrunk", "faces/trained", "integer", "chip"} {
		trainResumes(t, b, more, run, "steps=30 lanes=1 batch=8 checkpoint.every=28 checkpoint.keep=2 evaluate.exemplars=0")
	}
}

// TestSpecimensOfPyramids: detectors that learn from patch features and from words get the release's weights.
func TestSpecimensOfPyramids(t *testing.T) {
	t.Parallel()
	b, more := moreOf0e08a69(t)
	resumes(t, b, filepath.Join(more, "boxes"), "checkpoints/00000030")
	var s testcluster.Summary
	testfile.JSON(t, in(t, b, more, "coordinator", "run", "words/job.yaml", "--storage", "first", "--json"), &s)
	if want := "9209d6dcd203bb6415899c1b7c83920437b36665b230f3cf6cef4fec7acf9430"; s.WeightsSHA256 != want {
		t.Errorf("the job from words gives the weights %s, and gave %s", s.WeightsSHA256, want)
	}
}

// TestSpecimenOfGalleryWithFinder: the release's gallery takes a new person with the face finder that it has kept.
func TestSpecimenOfGalleryWithFinder(t *testing.T) {
	t.Parallel()
	b, more := moreOf0e08a69(t)
	in(t, b, more, "worker", "enroll", "faces/teacher", "faces/more", "--gallery", "faces/people.gallery")
	expect(t, string(in(t, b, filepath.Dir(more), releases["0e08a69"].questions["people.json"]...)), `"identity":"di"`, `"identity":"cy"`)
}

// TestSpecimenOfQueue: waiting runs keep their submitters and priorities, and reach the release's weights. So they do in a new cluster that has only
// the storage.
func TestSpecimenOfQueue(t *testing.T) {
	t.Parallel()
	for _, data := range []string{"s", "anew"} {
		t.Run(data, func(t *testing.T) {
			b, more := moreOf0e08a69(t)
			archive(t, more, "-xzf", "coordinator-state.tar.gz")
			address := freeport.Loopback(t)
			b = b.With("PUPIL_COORDINATOR=http://"+address, "PUPIL_TOKEN_FILE="+filepath.Join(more, "coordinator.token"), "XDG_CONFIG_HOME="+t.TempDir())
			serve := []string{"serve", "--data", data, "--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t)}
			if data == "anew" {
				serve = append(serve, "--storage", filepath.Join(more, "s", "runs"))
			}
			background(t, b, more, b.Coordinator, serve...)
			in(t, b, more, "coordinator", "list", "--patience", "50s")
			background(t, b, more, b.Worker, "join")
			for _, want := range []api.Run{
				{Run: "urgent", Submitter: "bo", Priority: 2, Weights: "ed55502da841cdce84dd2d9ff0341d9e57b8106ba82d52644c73b3b48e6da6f7"},
				{Run: "early", Submitter: "anna", Weights: "b9c14ad31c8fd14b2db73961fc313c6380d567f1238f4839520b5a03ba456b26"},
			} {
				if got := awaitRun(t, b, more, want.Run, ""); !strings.HasPrefix(got.Submitter, want.Submitter) || got.Priority != want.Priority {
					t.Errorf("%s has the submitter %q and the priority %d", want.Run, got.Submitter, got.Priority)
				}
				if data == "anew" {
					in(t, b, more, "coordinator", "submit", "--run", want.Run, "--resume")
				}
				if got := awaitRun(t, b, more, want.Run, "finished"); got.Weights != want.Weights {
					t.Errorf("%s gives the weights %s, and gave %s", want.Run, got.Weights, want.Weights)
				}
			}
		})
	}
}

// awaitRun returns a run as soon as the cluster lists it in a phase, or in any for "".
func awaitRun(t *testing.T, b testcluster.Binaries, folder, name, phase string) api.Run {
	t.Helper()
	limit, ticks := testlimit.For(t, "the run "+name), time.Tick(500*time.Millisecond)
	for {
		var runs []api.Run
		testfile.JSON(t, in(t, b, folder, "coordinator", "list", "--json"), &runs)
		for _, r := range runs {
			if r.Run == name && (phase == "" || string(r.Phase) == phase) {
				return r
			}
		}
		select {
		case <-ticks:
		case <-limit.Done():
			t.Fatalf("%v; the runs are %+v", context.Cause(limit), runs)
		}
	}
}
