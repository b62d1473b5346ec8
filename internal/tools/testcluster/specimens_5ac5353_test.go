//go:build integration

package testcluster_test

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/plan"
	"pupil/internal/data/dataset"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/ops/freeport"
	"pupil/internal/ops/invitation"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// The folder "more" of 5ac5353 was written in writtenIn, which some of its files name. Its runs have kernels of the class avx2.
const writtenIn = "/srv/pupil"

// copyOfMore returns a copy of that folder.
func copyOfMore(t *testing.T) string {
	t.Helper()
	return testfile.Copy(t, filepath.Join(t.TempDir(), "more"), filepath.Join(specimens, "5ac5353", "more"))
}

// TestSpecimensResume: runs reach the release's weights from before a cooldown, from within a refit, and for each task.
func TestSpecimensResume(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		folder string
		later  []string
	}{
		"cooldown": {".", []string{"checkpoints/00000030", "checkpoints/00000031"}},
		"refit":    {".", []string{"checkpoints/00000031"}},
		"tags":     {"tags", []string{"checkpoints/00000040"}},
		"number":   {"number", []string{"checkpoints/00000040"}},
		"masks":    {"masks", []string{"checkpoints/00000040"}},
		"boxes":    {"boxes", []string{"checkpoints/00000040"}},
	} {
		t.Run(name, func(t *testing.T) {
			resumes(t, testcluster.Build(t), filepath.Join(copyOfMore(t), c.folder), c.later...)
		})
	}
}

// TestSpecimensOfTrain: the folders of train and update give the same weights, and a student is updated from its exemplars alone.
func TestSpecimensOfTrain(t *testing.T) {
	t.Parallel()
	b, folder := testcluster.Build(t).With("PUPIL_KERNEL=auto"), copyOfMore(t)
	for name, want := range map[string]string{
		"trained":   "379bae538e7d2e54da3ec4aa604cccc861d7352fd9b7a0773851191f4d336148",
		"trained-2": "ff85154a4d848967b35802b1720db9d891ed87a9ffd21890fae4f9743ee5cd18",
	} {
		var s testcluster.Summary
		testfile.JSON(t, in(t, b, folder, "coordinator", "run", name+"/job/job.yaml", "--storage", name+"-again", "--set", "steps=3", "--json"), &s)
		if s.WeightsSHA256 != want {
			t.Errorf("the job of %s gives the weights %s, and gave %s", name, s.WeightsSHA256, want)
		}
	}
	if err := os.RemoveAll(filepath.Join(folder, "trained", "job", "train")); err != nil {
		t.Fatal(err)
	}
	var s struct {
		evaluate.Summary
		Init plan.Result
	}
	testfile.JSON(t, in(t, b, folder, "coordinator", "update", "trained", "more", "updated", "--set", "steps=3", "--json"), &s)
	if !slices.Equal(s.Init.Classes, []string{"cross", "disc", "square", "ring"}) || s.Init.Update.New != 16 || s.Comparison == nil {
		t.Errorf("the update has the classes %q and %+v, and the comparison %+v", s.Init.Classes, s.Init.Update, s.Comparison)
	}
}

// TestSpecimenOfReduced: a dataset knows which of its images were made from which larger files.
func TestSpecimenOfReduced(t *testing.T) {
	d, err := dataset.Open(t.Context(), testbucket.Folder(t, filepath.Join(copyOfMore(t), "reduced")))
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"05b9906dc4ef7968": "1ac1ba80327d8aba", "960862ef38816c9b": "11af6342498f557f"}
	if got, err := d.Originals(t.Context()); err != nil || !maps.Equal(got, want) {
		t.Errorf("the originals are %v, error %v; want %v", got, err, want)
	}
}

// TestSpecimenOfSorted: sorting again leaves an image in the folder that the user has moved it to.
func TestSpecimenOfSorted(t *testing.T) {
	t.Parallel()
	folder := copyOfMore(t)
	sorted := func() []string {
		images, _ := filepath.Glob(filepath.Join(folder, "sorted", "*", "*"))
		return images
	}
	before := sorted()
	in(t, testcluster.Build(t), folder, "worker", "predict", "run/student", "new", "--sort", "sorted", "--copy", "--min-confidence", "0.5")
	if after := sorted(); !slices.Equal(after, before) || !slices.Contains(after, filepath.Join(folder, "sorted", "cross", "cross-0.png")) {
		t.Errorf("the sorted images are %q, and were %q", after, before)
	}
}

// TestSpecimenOfCluster: a coordinator continues with its certificates and uploads, a worker with its identity, and a user with cluster.json or
// an invitation. The cluster's CA is valid until December 2036.
func TestSpecimenOfCluster(t *testing.T) {
	t.Parallel()
	folder, address := copyOfMore(t), freeport.Loopback(t)
	archive(t, folder, "-xzf", "coordinator-state.tar.gz")
	moveCluster(t, folder, "127.67.0.3:17670", address)
	as := func(config string) testcluster.Binaries {
		return testcluster.Build(t).With("PUPIL_KERNEL=auto", "XDG_CONFIG_HOME="+filepath.Join(folder, config))
	}
	user := as("config")
	background(t, as("host"), folder, user.Coordinator, "serve", "--id", "one", "--data", "s", "--token-file", "coordinator.token", "--public-host", "127.0.0.1",
		"--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t))
	var runs []api.Run
	if testfile.JSON(t, in(t, user, folder, "coordinator", "list", "--patience", "50s", "--json"), &runs); len(runs) != 3 {
		t.Errorf("the runs are %+v", runs)
	}
	background(t, user, folder, user.Worker, "join", "--invite-file", "worker.invitation")

	inputs := filepath.Join(folder, "s", "runs", wire.InputsFolder)
	before, _ := filepath.Glob(filepath.Join(inputs, "*"))
	var run api.Run
	testfile.JSON(t, in(t, user, folder, "coordinator", "submit", "remote/job/job.yaml", "--set", "steps=5", "--wait", "--json"), &run)
	if want := "9753b4e925d5190f39c4318698e9d9c0ed63b8c48a86a08c3d7bec6d983fb432"; run.Weights != want {
		t.Errorf("the job gives the weights %s, and gave %s", run.Weights, want)
	}
	if after, _ := filepath.Glob(filepath.Join(inputs, "*")); !slices.Equal(after, before) {
		t.Errorf("the uploads are %q, and were %q", after, before)
	}
	expect(t, string(in(t, user, folder, "coordinator", "status", "--json")), `"id": "first-096b8e`)

	in(t, as("laptop"), folder, "coordinator", "login", "--invite-file", "user.invitation")
	in(t, as("laptop"), folder, "coordinator", "status", "remote")
	in(t, user, folder, "coordinator", "data", "verify", filepath.Join(inputs, "packed", "train"))
	record, err := wire.DecodeRecord(testfile.Read(t, filepath.Join(folder, "s", "runs", "hub", wire.RecordName)))
	if err != nil || !record.Evaluate || !strings.Contains(record.Models.Init, wire.InputsFolder) {
		t.Errorf("the record is %+v, error %v", record, err)
	}
	logs, _ := filepath.Glob(filepath.Join(folder, "s", "runs", "remote", wire.LogsFolder, "*"))
	for _, file := range logs { // the state has their first place, so they are read as those of the new run
		testfile.Write(t, filepath.Join(folder, "s", "runs", run.Run, wire.LogsFolder, filepath.Base(file)), testfile.Read(t, file))
	}
	expect(t, string(in(t, user, folder, "coordinator", "logs", run.Run, "--worker", "first")), `2026-12-\d\d .* first +INFO +part ended .*step=5`)
}

// moveCluster puts the folder and the coordinator's address of this test into cluster.json and the invitations.
func moveCluster(t *testing.T, folder, former, address string) {
	t.Helper()
	file := filepath.Join(folder, "config", "pupil", "cluster.json")
	testfile.Write(t, file, []byte(strings.NewReplacer(writtenIn, folder, former, address).Replace(string(testfile.Read(t, file)))))
	for _, name := range []string{"worker.invitation", "user.invitation"} {
		words := strings.Fields(string(testfile.Read(t, filepath.Join(folder, name))))
		i, err := invitation.Parse(words[len(words)-1])
		if err != nil || !slices.Equal(i.Addresses, []string{"https://" + former}) {
			t.Fatalf("%s has the addresses %q, error %v", name, i.Addresses, err)
		}
		i.Addresses = []string{"https://" + address}
		testfile.Write(t, filepath.Join(folder, name), []byte(i.Encode()))
	}
}

// background runs a program in a folder until the test ends.
func background(t *testing.T, b testcluster.Binaries, folder, program string, args ...string) {
	t.Helper()
	var said bytes.Buffer
	cmd := b.Command(t.Context(), program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = folder, &said, &said
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() { // it was killed
			t.Logf("%s:\n%s", args[0], &said)
		}
	})
}
