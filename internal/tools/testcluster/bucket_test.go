//go:build cluster

package testcluster_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/coordinator/run/chaos"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/teststore"
)

// TestTrainFromABucket: the cluster has the keys and the client has none. The run outlives the client, a worker and the coordinator, and a
// client that lost its folder picks it up by its name. An update then takes a new class from a bucket.
func TestTrainFromABucket(t *testing.T) {
	t.Parallel()
	store, images := teststore.MinIO(t), clothes(t, 30)
	if err := errors.Join(os.Mkdir(filepath.Join(images, "more"), 0o755), os.Rename(filepath.Join(images, "few/train/9"), filepath.Join(images, "more/9"))); err != nil {
		t.Fatal(err)
	}
	few, many := store.Upload(t, filepath.Join(images, "few/train"), "few"), store.Upload(t, filepath.Join(images, "many"), "many")
	b := withKeys(t)
	c := testcluster.StartCoordinatorsOf(t, b, 1, "--storage", store.URL(t, "runs"))
	c.StartWorker("w0")
	doomed := c.StartWorker("w1")
	awaitWorkers(c, 2)
	jobFolder := store.URL(t, "job")
	var made struct{ Job string }
	c.JSON(&made, "init", filepath.Join(images, "few"), jobFolder, "--for-cluster", "--minutes", "0.1", "--teacher", "none", "--start-from", "none")
	c.JSON(&api.Run{}, "submit", made.Job, "--run", "from-a-url", "--wait", "--set", "steps=2", "--evaluate=false")

	laptop := b.With("PUPIL_S3_ACCESS_KEY=", "PUPIL_S3_SECRET_KEY=")
	c.Use(laptop)
	teacher := filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher")
	train := func(folder string) []string {
		return []string{"train", few, folder, "--unlabelled", many, "--teacher", teacher, "--start-from", "none", "--for-cluster", "--run", "clothes", "--minutes", "2"}
	}
	var first, again struct {
		evaluate.Summary
		Init *struct{ Train, Unlabelled int }
	}
	out := filepath.Join(t.TempDir(), "out")
	short := append(train(out), "--set", "steps=40", "--set", "student.width=0.25")
	c.Begin("submitted as", short...).Kill()
	doomed.Kill()
	c.Nodes[0].Kill()
	c.Use(b)
	c.StartNode(0)
	c.Use(laptop)
	if _, said, code := c.Do("watch", "clothes"); code != 0 {
		t.Fatalf("without the client: exit code %d: %s", code, said)
	}
	c.JSON(&first, short...)
	if first.Init.Train != 816 || first.Init.Unlabelled != 600 || first.Classifier == nil || first.Classifier.Images != 54 || first.Student != filepath.Join(out, "student") {
		t.Errorf("%+v, %+v, %s", first.Init, first.Classifier, first.Student)
	}
	worker(t, "predict", first.Student, filepath.Join(images, "few/test"))
	if c.JSON(&again, train(filepath.Join(t.TempDir(), "again"))...); again.WeightsSHA256 != first.WeightsSHA256 || again.Init != nil {
		t.Errorf("it was planned or trained again: %+v", again)
	}
	if _, said, code := c.Do(append(train(filepath.Join(t.TempDir(), "other")), "--hold-out", "0.5")...); code != 2 || !strings.Contains(said, "other flags") {
		t.Errorf("exit code %d: %s", code, said)
	}
	var quiet api.Run
	c.JSON(&quiet, "submit", filepath.Join(out, "job/job.yaml"), "--wait", "--set", "steps=40", "--set", "student.width=0.25",
		"--set", "dataset.train="+store.URL(t, "train"), "--set", "dataset.test="+store.URL(t, "test"))
	if quiet.Weights != first.WeightsSHA256 {
		t.Errorf("the weights are %s, but %s without any kill", first.WeightsSHA256, quiet.Weights)
	}
	var second updated
	c.JSON(&second, "update", out, store.Upload(t, filepath.Join(images, "more"), "more"), "--for-cluster", "--teacher", teacher, "--set", "steps=2")
	if u := second.Init.Update; u.New != 30 || u.Old != 870 || !slices.Equal(u.Added, []string{"9"}) {
		t.Errorf("the update: %+v", u)
	}
	var runs []api.Run
	if c.JSON(&runs, "list"); len(runs) != 4 {
		t.Errorf("a sample or a copy is left: %+v", runs)
	}
	if _, said, code := c.Do("extract", many, "--model", teacher, "--out", out); code != 0 || len(testfile.Read(t, filepath.Join(out, wire.FeaturesName))) < 600*4 {
		t.Errorf("extract: exit code %d: %s", code, said)
	}
	c.JSON(&runs, "list")
	c.Use(b)
	var extractor evaluate.Summary
	c.JSON(&extractor, "train", many, filepath.Join(t.TempDir(), "extractor"), "--teacher", filepath.Join(out, wire.FeaturesName), "--start-from", "none",
		"--for-cluster", "--minutes", "0.1", "--set", "steps=2", "--set", "student.width=0.25")
	if n := extractor.Neighbours; n == nil || n.Among != 600 {
		t.Errorf("taught by the extracted features: %+v", n)
	}
	c.Use(laptop)
	var bare evaluate.Summary
	if c.JSON(&bare, "download", "from-a-url", filepath.Join(t.TempDir(), "bare")); bare.Steps != 2 || bare.WeightsSHA256 == "" || bare.Classifier != nil {
		t.Errorf("%+v", bare)
	}
	for want, args := range map[string][]string{"not this run's": {"from-a-url", out}, "no finished run": {"unknown", t.TempDir()}, "trains no student": {runs[len(runs)-1].Run, t.TempDir()}} {
		if _, said, code := c.Do(append([]string{"download"}, args...)...); code != 2 || !strings.Contains(said, want) {
			t.Errorf("download %q: exit code %d: %s", args, code, said)
		}
	}
}

// TestContinuingFromABucket: a run that starts from RUN/student on the same images has an accuracy, whether or not that student has learned its held-out ones.
func TestContinuingFromABucket(t *testing.T) {
	t.Parallel()
	store := teststore.MinIO(t)
	few := store.Upload(t, filepath.Join(clothes(t, 30), "few/train"), "few")
	c := testcluster.StartCoordinatorsOf(t, withKeys(t), 1, "--storage", store.URL(t, "runs"))
	c.StartWorker("w")
	awaitWorkers(c, 1)
	train := func(name, start string, more ...string) (s evaluate.Summary) {
		c.JSON(&s, append([]string{
			"train", few, filepath.Join(t.TempDir(), name), "--start-from", start, "--for-cluster", "--minutes", "0.1", "--teacher", "none", "--set", "steps=10",
		}, more...)...)
		return s
	}
	for _, refit := range []bool{false, true} {
		first := train(fmt.Sprint("first-", refit), "none", "--set", "student.width=0.25", "--set", fmt.Sprint("dataset.refit=", refit))
		if _, err := os.Stat(filepath.Join(first.Student, "..", "measured")); (err == nil) != refit || first.Classifier == nil {
			t.Fatalf("refit %v: %+v, %v", refit, first.Classifier, err)
		}
		second := train(fmt.Sprint("second-", refit), first.Student)
		if got := second.Classifier; got == nil || got.Images == 0 || got.Images != first.Classifier.Images {
			t.Errorf("refit %v: %+v after %+v", refit, got, first.Classifier)
		}
	}
}

// TestUploads: runs share what they have in common, an upload continues, and a worker that lacks any data says so before it works.
func TestUploads(t *testing.T) {
	t.Parallel()
	job, _ := headJob(t)
	c := testcluster.StartCoordinators(t, 1)
	submit := func(run string, more ...string) string {
		_, said, _ := c.Do(append([]string{"submit", job, "--run", run, "--evaluate"}, more...)...)
		return said
	}
	expect(t, submit("one"), "uploaded dataset.train", "uploaded teacher.model")
	if said := submit("two"); strings.Contains(said, "uploaded") {
		t.Errorf("the same files were sent again:\n%s", said)
	}
	shards, _ := filepath.Glob(filepath.Join(c.Folder, "runs", wire.InputsFolder, "*", "shard-*.tar"))
	if len(shards) == 0 || os.Remove(shards[0]) != nil {
		t.Fatalf("shards %q", shards)
	}
	c.StartWorker("w0")
	for _, run := range []string{"one", "two"} {
		_, said, _ := c.Do("watch", run)
		expect(t, said, filepath.Base(shards[0])+" is missing")
	}
	if said := submit("one", "--resume", "--wait"); !strings.Contains(said, "uploaded dataset.train") || strings.Contains(said, "uploaded teacher") {
		t.Errorf("only the missing shard should be sent:\n%s", said)
	}
	var s evaluate.Summary
	if testfile.JSON(t, testfile.Read(t, filepath.Join(c.Folder, "runs/one", wire.SummaryName)), &s); s.Steps != 3 || s.Outcome != "finished" || s.Loss == 0 || s.Classifier == nil {
		t.Errorf("%+v", s)
	}
}

// TestChaosAroundTraining: faults while the workers pack or evaluate change no bit.
func TestChaosAroundTraining(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	pack, faults := filepath.Join(folder, "pack.yaml"), filepath.Join(folder, "faults.yaml")
	testfile.Write(t, pack, fmt.Appendf(nil, "{name: pack, dataset: {train: train}, pack: {images: %q}}", filepath.Join(clothes(t, 90), "few")))
	testfile.Write(t, faults, []byte("faults: [{at: 0s, do: kill, whom: worker-0, for: 100ms}, {at: 0s, do: kill, whom: leader, for: 100ms}]"))
	train, _ := headJob(t)
	for _, args := range [][]string{{pack}, {train, "--evaluate", "--set", "dataset.test=" + filepath.Join(testcluster.Root(), "deploy/examples/fashion-mnist/test")}} {
		cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator,
			slices.Concat([]string{"chaos"}, args, []string{"--schedule", faults, "--json", "--workers", "2", "--worker-timeout", "2s", "--folder", "chaos"})...)
		var said strings.Builder
		cmd.Dir, cmd.Stderr = t.TempDir(), &said
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%v\n%s\n%s", err, &said, out)
		}
		var r chaos.Report
		if testfile.JSON(t, out, &r); !r.HashEqual || r.Look == nil || r.Look.Faults == 0 || len(args) > 1 && r.Evaluated == "" {
			t.Errorf("%s\n%s", &said, out)
		}
		t.Log(&said)
	}
}

// TestASiteInABucket: the workers read a site for a client that has no keys, and one of them lists each folder for both runs.
func TestASiteInABucket(t *testing.T) {
	t.Parallel()
	store, images := teststore.MinIO(t), clothes(t, 10)
	home, site := store.Upload(t, filepath.Join(images, "few/train"), "home"), store.Upload(t, filepath.Join(images, "few/test"), "shop")
	b := withKeys(t)
	c := testcluster.StartCoordinatorsOf(t, b, 1)
	c.StartWorker("w0")
	c.StartWorker("w1")
	awaitWorkers(c, 2)
	c.Use(b.With("PUPIL_S3_ACCESS_KEY=", "PUPIL_S3_SECRET_KEY="))
	var s struct {
		evaluate.Summary
		Init *struct{ Sites []plan.Site }
	}
	c.JSON(&s, "train", home, filepath.Join(t.TempDir(), "out"), "--site", site, "--teacher", "none", "--start-from", "none", "--for-cluster", "--run", "shop",
		"--minutes", "0.1", "--set", "steps=2", "--set", "student.width=0.25")
	if at := s.Init.Sites; len(at) != 1 || at[0].Name != "shop" || at[0].Train == 0 || at[0].HeldOut == 0 || !strings.Contains(s.Sites.Text(), "shop") {
		t.Errorf("the sites are %+v, and the summary says %q", at, s.Sites.Text())
	}
	listings := func() (found []string) {
		for _, pattern := range []string{"runs/*/", "runs/@inputs/*/"} {
			files, _ := filepath.Glob(filepath.Join(c.Folder, pattern, wire.ListingName))
			found = append(found, files...)
		}
		return found
	}
	if found := listings(); len(found) != 1 || !strings.Contains(found[0], wire.InputsFolder) {
		t.Errorf("the listings are %q; want only that of the plan", found)
	}
	if _, said, code := c.Do("delete", "shop"); code != 0 || len(listings()) > 0 {
		t.Errorf("delete leaves %q: exit code %d: %s", listings(), code, said)
	}
}
