package testcluster_test

import (
	"encoding/json"
	"errors"
	"flag"
	"image/png"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

func TestMain(m *testing.M) {
	os.Setenv("HF_HUB_OFFLINE", "1") // tests that need a Hugging Face hub bring their own
	os.Setenv("HF_HUB_CACHE", filepath.Join(testcluster.Root(), "no-hub"))
	os.Unsetenv("GOGC") // the programs get the memory that they have for users
	code := m.Run()
	testcluster.Clean()
	os.Exit(code)
}

var update = flag.Bool("update", false, "write what the tests find into testdata")

// known are the weights that TestJob trains, by the class of the kernels: these give different last bits.
const known = "testdata/weights.json"

// TestJob runs fashion.yaml, shortened, with two workers, and kills one. The weights are known to the last bit: they are a
// function of the job, the data and the code alone. A change that gives others gives every user's job others.
func TestJob(t *testing.T) {
	data, err := os.ReadFile(known)
	if err != nil {
		t.Fatal(err)
	}
	weights := map[string]string{}
	testfile.JSON(t, data, &weights)
	job := testcluster.Start(t, demo, short(t, 12, "--workers", "2", "--set", "evaluate.baselines=true")...)
	pid := workerPID(t, job, "worker-1 started")
	waitForStep(t, job, 1)
	if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	s, messages, code := job.Wait(t)
	if code != 0 {
		t.Fatalf("exit code %d\n%s", code, messages)
	}
	expect(t, messages, `worker-1: .*killed by signal 9`, `generation 2: `)
	if *update {
		weights[kernel.Class()] = s.WeightsSHA256
		if data, err = json.MarshalIndent(weights, "", "\t"); err == nil {
			err = os.WriteFile(known, append(data, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if want := weights[kernel.Class()]; s.Outcome != "finished" || s.Steps != 12 || s.WeightsSHA256 != want {
		t.Errorf("%s after %d steps with weights %s; want %s for %s kernels", s.Outcome, s.Steps, s.WeightsSHA256, want, kernel.Class())
	}
}

func TestViews(t *testing.T) {
	b := testcluster.Build(t)
	sheet := filepath.Join(t.TempDir(), "views.png")
	for _, c := range []struct {
		args    []string
		code    int
		message string
	}{
		{[]string{demo, "--out", sheet, "--images", "3", "--views", "2", "--set", "views.strength=2"}, 0, "3 images"},
		{[]string{demo, "--out", sheet + ".jpg"}, 2, `ends in .png`},
		{[]string{demo, "--out", filepath.Join(sheet, "no", "folder.png")}, 2, `does not exist`},
		{[]string{demo, "--set", "views.strength=0.5"}, 2, `views.strength`},
	} {
		cmd := exec.CommandContext(t.Context(), b.Coordinator, append([]string{"views"}, c.args...)...)
		cmd.Dir = testcluster.Root()
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != c.code {
			t.Errorf("views %v: exit code %d, want %d", c.args, code, c.code)
		}
		expect(t, string(out), c.message)
	}
	f, err := os.Open(sheet)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if m, err := png.DecodeConfig(f); err != nil || m.Width < 5*112 || m.Height < 3*112 {
		t.Errorf("the sheet of 3 rows and 5 columns is %d x %d, error %v", m.Width, m.Height, err)
	}
}

// TestWorkerRefuses: a worker's process that says what is wrong with its setting is heard, and not started again.
func TestWorkerRefuses(t *testing.T) {
	t.Setenv("PUPIL_GRACE", "soon")
	_, messages, code := testcluster.Start(t, demo, short(t, 2, "--workers", "1")...).Wait(t)
	if code != 1 {
		t.Errorf("exit code %d, want 1", code)
	}
	expect(t, messages, `coordinator: .*exited with code 2: worker: PUPIL_GRACE: is "soon"; give a duration`)
	if n := strings.Count(messages, "worker-0 started"); n != 1 {
		t.Errorf("the worker was started %d times:\n%s", n, messages)
	}
}

func TestWrongUse(t *testing.T) {
	storage := filepath.Join(t.TempDir(), "run")
	for name, c := range map[string]struct {
		args    []string
		code    int
		message string
	}{
		"unknown key":       {[]string{"--set", "learning_rat=1"}, 2, `learning_rat`},
		"lanes":             {[]string{"--set", "lanes=7"}, 2, `batch.*7|lanes.*7`},
		"workers":           {[]string{"--workers", "0"}, 2, `workers`},
		"nothing to resume": {[]string{"--resume"}, 2, `no run to resume`},
		"data plane":        {[]string{"--data-plane", "mash"}, 2, `--data-plane.*"mash".*local, mesh or broker`},
		"unknown flag":      {[]string{"--wrokers", "2"}, 2, `wrokers`},
		"missing data":      {[]string{"--set", "dataset.train=/nowhere"}, 2, `dataset.train`},
	} {
		t.Run(name, func(t *testing.T) {
			_, messages, code := testcluster.Start(t, demo, append([]string{"--storage", storage + name}, c.args...)...).Wait(t)
			if code != c.code {
				t.Errorf("exit code %d, want %d\n%s", code, c.code, messages)
			}
			expect(t, messages, c.message)
			if _, err := os.Stat(storage + name); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("there is a run folder: %v", err)
			}
		})
	}
}
