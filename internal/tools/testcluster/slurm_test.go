//go:build slurm

package testcluster_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testlimit"
)

// TestSlurm takes a job on two nodes through two time limits, and expects the weights of an uninterrupted run.
func TestSlurm(t *testing.T) {
	s := startSlurm(t)
	job := filepath.Join(testcluster.Root(), "deploy/examples/fashion.yaml")
	short := []string{"--set=steps=60", "--set=epochs=0", "--set=batch=16", "--set=lanes=2", "--set=evaluate={bank: 100, baselines: false}", "--set=checkpoint.every=1000"}
	const run = "the run" // with a space
	id := s.submit(append([]string{job, run}, short...)...)

	var tokens []string
	for start := 1; start <= 2; start++ {
		s.await("both workers to train", func() bool { // a run is running before its ring is open
			starts := strings.Split(s.log(id), " is running")
			return len(starts) > start && strings.Contains(starts[start], "images/s")
		})
		worker := s.must("pgrep", "--full", "^worker join --id node2")
		s.must("kill", "-STOP", worker) // Slurm checks time limits only twice a minute, and the run must last until then
		tokens = append(tokens, s.checkSecrets(worker)...)
		s.must("scontrol", "update", "JobId="+id, "TimeLimit=2")
		s.await("the signal", func() bool { return strings.Count(s.log(id), "time is nearly up") == start })
		s.must("scontrol", "update", "JobId="+id, "TimeLimit=10")
		s.must("kill", "-CONT", worker)
		s.awaitJob(id, fmt.Sprint("Restarts=", start))
	}
	s.awaitJob(id, "JobState=COMPLETED")

	want := testcluster.Run(t, job, append(short, "--workers=1")...).WeightsSHA256
	if verified := s.must("worker", "verify", run); want == "" || !strings.Contains(verified, want) {
		t.Errorf("an uninterrupted run has the weights %s, and this one:\n%s", want, verified)
	}
	log := s.log(id)
	if strings.Count(log, "continuing from the newest checkpoint") != 2 || !strings.Contains(log, "k-NN accuracy, trained student") {
		t.Error("the job did not continue twice and end with the evaluation")
	}
	if slices.Sort(tokens); len(slices.Compact(tokens)) != 4 || slices.ContainsFunc(tokens, func(token string) bool { return strings.Contains(log, token) }) {
		t.Error("a token was used twice, or is in the log")
	}

	s.awaitJob(s.submit(append([]string{job, run}, short...)...), "JobState=COMPLETED") // as after a time limit during the evaluation
	wrong := s.submit("missing.yaml", "other")
	s.awaitJob(wrong, "JobState=FAILED", "Restarts=0")
	if !strings.Contains(s.log(wrong), "missing.yaml") {
		t.Error("the log does not name the missing file")
	}
	for node := range strings.FieldsSeq(s.must("pgrep", "--exact", "slurmd")) {
		if left := s.must("find", "/proc/"+node+"/root/mnt/", "-name", "tmp.*"); left != "" {
			t.Errorf("secrets are left in %s", left)
		}
	}
}

// slurm is a cluster in namespaces of its own.
type slurm struct {
	*testing.T
	folder string
	pid    int // of unshare
}

func startSlurm(t *testing.T) *slurm {
	testcluster.Build(t)
	s := &slurm{T: t, folder: t.TempDir()}
	var messages strings.Builder
	cmd := exec.CommandContext(t.Context(), "unshare", "--pid", "--net", "--uts", "--mount-proc", "--kill-child",
		filepath.Join(testcluster.Root(), "internal/tools/testcluster/testdata/slurm-cluster"))
	cmd.Dir, cmd.Stderr = s.folder, &messages
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	s.pid = cmd.Process.Pid
	t.Cleanup(func() {
		if _ = cmd.Wait(); t.Failed() {
			t.Log(messages.String())
		}
	})
	s.await("Slurm to start", func() bool {
		_, err := os.Stat(filepath.Join(s.folder, "started"))
		return err == nil
	})
	return s
}

// must runs a command on the first node, and returns its output.
func (s *slurm) must(command ...string) string {
	s.Helper()
	ns := fmt.Sprintf("/proc/%d/ns/", s.pid)
	enter := []string{"--pid=" + ns + "pid_for_children", "--mount=" + ns + "mnt", "--net=" + ns + "net", "--uts=" + ns + "uts", "env", "--chdir", s.folder}
	cmd := exec.CommandContext(testlimit.For(s, command[0]), "nsenter", append(enter, command...)...)
	cmd.Env = []string{
		"PATH=" + filepath.Dir(testcluster.Build(s).Worker) + ":" + os.Getenv("PATH"), "SLURM_CONF=" + filepath.Join(s.folder, "slurm.conf"),
		"HOME=" + s.folder, "TMPDIR=/mnt", "PUPIL_WORKER_TIMEOUT=2m",
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", strings.Join(command, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// submit starts the script on both nodes, and returns the job's ID.
func (s *slurm) submit(args ...string) string {
	script := filepath.Join(testcluster.Root(), "deploy/slurm/pupil.sbatch")
	id := s.must(append([]string{"sbatch", "--parsable", "--nodes=2", "--time=10", script}, args...)...)
	s.Cleanup(func() { s.Logf("job %s:\n%s", id, s.log(id)) })
	return id
}

func (s *slurm) log(id string) string {
	data, _ := os.ReadFile(filepath.Join(s.folder, "slurm-"+id+".out")) // it appears when the job starts
	return string(data)
}

func (s *slurm) await(what string, done func() bool) {
	s.Helper()
	for ctx, tick := testlimit.For(s, what), time.Tick(100*time.Millisecond); !done(); <-tick {
		if ctx.Err() != nil {
			s.Fatal(context.Cause(ctx))
		}
	}
}

func (s *slurm) awaitJob(id string, fields ...string) {
	s.Helper()
	s.await(fmt.Sprint("job ", id, " to have ", fields), func() bool {
		shown := strings.Fields(s.must("scontrol", "show", "job", id))
		return !slices.ContainsFunc(fields, func(field string) bool { return !slices.Contains(shown, field) })
	})
}

// checkSecrets returns the tokens of a running job, which no other user may see. The second node may have only the worker's secrets.
func (s *slurm) checkSecrets(worker string) []string {
	s.Helper()
	first, second := "/mnt/", "/proc/"+worker+"/root/mnt/"
	if open := s.must("find", first, second, "-path", "*/tmp.*", "-prune", "-perm", "/077", "-print"); open != "" {
		s.Errorf("other users can enter %s", open)
	}
	files := strings.Fields(s.must("find", second, "-path", "*/tmp.*/*", "-printf", "%f\n"))
	if slices.Sort(files); !slices.Equal(files, []string{"ca.pem", "worker.key", "worker.pem", "worker.token"}) {
		s.Errorf("the second node has %v", files)
	}
	tokens := strings.Fields(s.must("sh", "-c", "cat /mnt/tmp.*/token; echo; cat "+second+"tmp.*/worker.token"))
	processes := s.must("ps", "axeww") // with their environments
	if slices.ContainsFunc(tokens, func(token string) bool { return strings.Contains(processes, token) }) {
		s.Error("a token is on a command line or in an environment")
	}
	return tokens
}
