//go:build integration

package testcluster_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/studio"
	"pupil/internal/ops/freeport"
	"pupil/internal/ops/invitation"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// moreOf4115c1d returns a copy of that release's folder "more", whose runs have kernels of the class avx2.
func moreOf4115c1d(t *testing.T) string { return filepath.Join(copyOf(t, "4115c1d"), "more") }

// TestSpecimensOfNewTeachers: runs for faces, from a file of features and from words resume to the release's weights.
func TestSpecimensOfNewTeachers(t *testing.T) {
	t.Parallel()
	const common = "steps=30 lanes=1 checkpoint.every=25 checkpoint.keep=2 evaluate.exemplars=0 optimizer.learning_rate=0.01 "
	b, more := testcluster.Build(t).With("PUPIL_KERNEL=auto"), moreOf4115c1d(t)
	for run, keys := range map[string]string{
		"faces/trained": "batch=16 student.size=28",
		"filed":         "batch=16 student.size=32",
		"words":         "batch=8 student.architecture=resnet20 student.width=0.125 student.decoder=4 student.size=32 student.resize=32",
	} {
		trainResumes(t, b, more, run, common+keys)
	}
}

// trainResumes takes a folder of train back to before step 30, and resumes it with some job keys to the weights that it had.
func trainResumes(t *testing.T, b testcluster.Binaries, more, run, keys string) {
	t.Helper()
	var then, now testcluster.Summary
	testfile.JSON(t, testfile.Read(t, filepath.Join(more, run, "summary.json")), &then)
	for _, name := range []string{"checkpoints/00000030", "student", "summary.json", "trained.json"} {
		if err := os.RemoveAll(filepath.Join(more, run, name)); err != nil {
			t.Fatal(err)
		}
	}
	command := []string{"coordinator", "run", run + "/job/job.yaml", "--storage", run, "--resume", "--json"}
	for key := range strings.FieldsSeq(keys) {
		command = append(command, "--set", key)
	}
	if testfile.JSON(t, in(t, b, more, command...), &now); now.WeightsSHA256 != then.WeightsSHA256 {
		t.Errorf("%s resumes to the weights %s, and had %s", run, now.WeightsSHA256, then.WeightsSHA256)
	}
}

// TestSpecimensOfPartialAnnotations: annotations that leave classes unknown give the release's weights.
func TestSpecimensOfPartialAnnotations(t *testing.T) {
	t.Parallel()
	b, more := testcluster.Build(t).With("PUPIL_KERNEL=auto"), moreOf4115c1d(t)
	for task, want := range map[string]string{
		"boxes": "663230ce37ec75c3605c7a2195d31a684367c1b6d88e07165dd0c88e2ea221eb",
		"masks": "2222ca954c86c1e9ca003cf9d088706ee89122e7f3316ab5d6ceb545cc8a0489",
	} {
		var s testcluster.Summary
		testfile.JSON(t, in(t, b, more, "coordinator", "run", "partial/"+task+"/job.yaml", "--storage", task, "--set", "steps=3", "--json"), &s)
		if s.WeightsSHA256 != want {
			t.Errorf("the job for %s gives the weights %s, and gave %s", task, s.WeightsSHA256, want)
		}
	}
}

// TestSpecimenOfFaceGallery: the release's gallery takes a new person, and keeps the old ones.
func TestSpecimenOfFaceGallery(t *testing.T) {
	t.Parallel()
	b, folder := testcluster.Build(t), copyOf(t, "4115c1d")
	in(t, b, filepath.Join(folder, "more", "faces"), "worker", "enroll", "teacher", "more", "--gallery", "people.gallery", "--face-finder", "finder.onnx")
	expect(t, string(in(t, b, folder, identifyParty("teacher", "people")...)), `"identity":"di"`, `"identity":"cy"`)
}

// TestSpecimenOfBoxesStudio: a studio for boxes keeps its choices and its training.
func TestSpecimenOfBoxesStudio(t *testing.T) {
	p, err := studio.OpenProject(filepath.Join(moreOf4115c1d(t), "studio"))
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if c, err := p.Choices(); err != nil || c.Shown != 1 {
		t.Errorf("the choices are %+v, error %v", c, err)
	}
	if r, err := p.Result(1); err != nil || r.Train == 0 || r.Verdict == nil {
		t.Errorf("the result is %+v, error %v", r, err)
	}
}

// TestSpecimenOfSubmitters: a coordinator continues with its runs' submitters and its uploads, and a coordinator's invitation can be read.
func TestSpecimenOfSubmitters(t *testing.T) {
	t.Parallel()
	const former = "127.67.0.4:17670"
	folder, address := moreOf4115c1d(t), freeport.Loopback(t)
	archive(t, folder, "-xzf", "coordinator-state.tar.gz")
	moveCluster(t, folder, former, address)
	as := func(config string) testcluster.Binaries {
		return testcluster.Build(t).With("PUPIL_KERNEL=auto", "HF_HUB_OFFLINE=1", "XDG_CONFIG_HOME="+filepath.Join(folder, config))
	}
	user := as("config")
	background(t, as("host"), folder, user.Coordinator, "serve", "--data", "s", "--token-file", "coordinator.token", "--public-host", "127.0.0.1",
		"--listen", address, "--raft", freeport.Loopback(t), "--nats-listen", freeport.Loopback(t), "--nats-routes", freeport.Loopback(t))
	expect(t, string(in(t, user, folder, "coordinator", "list", "--patience", "50s")), "anna-fc5d49")
	background(t, user, folder, user.Worker, "join", "--invite-file", "worker.invitation")

	var run api.Run
	testfile.JSON(t, in(t, user, folder, "coordinator", "submit", "named.yaml", "--wait", "--json"), &run)
	if want := "98a56a07c081a7488fcaaafa7349cd1057209547d71650a3cd792981f0fe42c8"; run.Weights != want {
		t.Errorf("the job gives the weights %s, and gave %s", run.Weights, want)
	}
	words := strings.Fields(string(testfile.Read(t, filepath.Join(folder, "member.invitation"))))
	if i, err := invitation.Parse(words[len(words)-1]); err != nil || !slices.Contains(i.Addresses, "https://"+former) {
		t.Errorf("the coordinator's invitation has the addresses %q, error %v", i.Addresses, err)
	}
}
