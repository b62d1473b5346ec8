//go:build cluster

package testcluster_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/learn/featurefile"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestWorkersPlan: the client of train --for-cluster runs no teacher, and leaves no run but the job's.
func TestWorkersPlan(t *testing.T) {
	t.Parallel()
	folder, cache := clothes(t, 2), t.TempDir()
	c := testcluster.StartCluster(t, 1)
	c.StartWorker("w0")
	c.StartWorker("w1")
	awaitWorkers(c, 2)
	c.Use(testcluster.Build(t).With("PUPIL_FEATURE_CACHE_DIR=" + cache))
	var s struct {
		evaluate.Summary
		Init plan.Result
	}
	c.JSON(&s, "train", filepath.Join(folder, "few"), filepath.Join(folder, "out"), "--unlabelled", filepath.Join(folder, "many"), "--for-cluster",
		"--teacher", filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher"), "--start-from", "none", "--minutes", "5",
		"--set", "steps=2", "--set", "student.width=0.25")
	if made := s.Init; made.Train != 900 || made.Look.Seen > 200 || !made.Measured || made.Sooner == 0 || s.Classifier.Teacher == nil || *s.Classifier.Teacher < 0.7 {
		t.Errorf("%+v, %+v, %+v", made, made.Look, s.Classifier)
	}
	testfile.Read(t, filepath.Join(folder, "out", "job", plan.SheetFile))
	if computed, err := os.ReadDir(cache); len(computed) > 0 || err != nil {
		t.Errorf("the client has computed features: %v, %v", computed, err)
	}
	var runs []api.Run
	if c.JSON(&runs, "list"); len(runs) != 1 {
		t.Errorf("a trial or a probe is left: %+v", runs)
	}
}

// TestFeaturesBeyondMemory: a worker that cannot hold the teacher's features reads them lane by lane, for the same weights.
func TestFeaturesBeyondMemory(t *testing.T) {
	t.Parallel()
	const images, width = 1000, 16384 // 66 MB, more than an eighth of the smaller worker's memory
	test, job := filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist/test"), filepath.Join(t.TempDir(), "job.yaml")
	features := filepath.Join(filepath.Dir(job), "features.npy")
	if sums := sumsOf(t, test); len(sums) != images || featurefile.MakeUp(features, sums, width) != nil {
		t.Fatalf("cannot make up the features of %d images", len(sums))
	}
	testfile.Write(t, job, fmt.Appendf(nil, `{name: wide, dataset: {train: %q}, teacher: {model: %q}, student: {architecture: plain8, width: 0.25, size: 28},
loss: [{name: l2, features: pooled}], views: {mix: 0.5}, batch: 16, lanes: 2, steps: 5}`, test, features))
	weights := map[string]bool{}
	for _, memory := range []string{"500MB", "8GB"} {
		c := testcluster.StartCoordinators(t, 1)
		c.StartWorker("w", "--memory", memory)
		var run api.Run
		c.JSON(&run, "submit", job, "--wait", "--evaluate=false")
		weights[run.Weights] = true
	}
	if len(weights) != 1 || weights[""] {
		t.Errorf("weights %v", weights)
	}
}
