package testcluster_test

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"pupil/coordinator/api"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

func awaitWorkers(c *testcluster.Cluster, n int) {
	c.Watch(func(line []byte) bool {
		var s api.Status
		return json.Unmarshal(line, &s) == nil && len(s.Workers) == n
	})
}

// status is what the tests read of `coordinator status --json`.
type status struct {
	Leader string `json:"leader"`
	Runs   []struct {
		Run         string `json:"run"`
		Phase       string `json:"phase"`
		Reason      string `json:"reason"`
		Step        int    `json:"step"`
		Generation  int    `json:"generation"`
		Checkpoints []int  `json:"checkpoints"`
		Weights     string `json:"weights_sha256"`
		Workers     []struct {
			ID string `json:"id"`
		} `json:"workers"`
	} `json:"runs"`
	Workers []struct {
		ID string `json:"id"`
	} `json:"workers"`
}

// until follows the cluster until ok.
func until(t *testing.T, c *testcluster.Cluster, ok func(status) bool) status {
	t.Helper()
	var s status
	c.Watch(func(line []byte) bool {
		s = status{}
		testfile.JSON(t, line, &s)
		return ok(s)
	})
	return s
}

// pooled is a loss of several terms over two heads: mutual information of standardised pooled features in permuted groups
// through a projection, alongside L2, KL and labels, with a ramp, an average of the weights and nested views.
var pooled = []string{
	"--set", `loss=[{features: pooled, feature_groups: 16, feature_order: permuted, posterior: mixture},
		{name: l2, features: pooled, ramp: {from: 0, end: 0.5}}, {name: kl}, {name: cross_entropy, weight: 0.1}]`,
	"--set", "average.decay=0.9", "--set", "optimizer.clip_norm=1", "--set", "views.policy=nested", "--set", "health.rank_every=4",
}

// workerPID is the process of a line of the messages.
func workerPID(t *testing.T, job *testcluster.Job, text string) int {
	t.Helper()
	line := waitForLine(t, job, text)
	pid, err := strconv.Atoi(regexp.MustCompile(`pid[ =](\d+)`).FindStringSubmatch(line)[1])
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func waitForStep(t *testing.T, j *testcluster.Job, step int) {
	t.Helper()
	waitForLine(t, j, fmt.Sprintf("step %d of", step))
}

// waitForLine returns the first line of a job's messages that contains text.
func waitForLine(t *testing.T, j *testcluster.Job, text string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	line, err := j.WaitFor(ctx, text)
	if err != nil {
		t.Fatal(err)
	}
	return line
}

// quiet is the SHA-256 of the weights of the demo with some settings, from a run that nothing disturbs. Each is made once.
func quiet(t *testing.T, settings ...string) string {
	t.Helper()
	quietRuns.Lock()
	defer quietRuns.Unlock()
	key := strings.Join(settings, " ")
	if quietRuns.weights[key] == "" {
		s := testcluster.Run(t, demo, append(settings, "--set", "evaluate.bank=1", "--set", "evaluate.baselines=false", "--workers", "1", "--storage", t.TempDir()+"/run")...)
		quietRuns.weights[key] = s.WeightsSHA256
	}
	return quietRuns.weights[key]
}

var quietRuns = struct {
	sync.Mutex
	weights map[string]string
}{weights: map[string]string{}}

// demo is the job that most tests run. `make demo` has another; see TestInstalled.
const demo = "deploy/examples/fashion.yaml"

// shortened is that job with few steps, of 64 images in 8 lanes. Its epoch has 93 steps; the tests that stop do so in
// the middle of one. It leaves no classifier and measures no baselines, since either takes longer than the steps.
func shortened(steps int) []string {
	return []string{
		"--set", "steps=" + strconv.Itoa(steps), "--set", "batch=64", "--set", "student.width=0.25",
		"--set", "dataset.test=", "--set", "checkpoint.every=5", "--set", "evaluate.bank=1", "--set", "evaluate.baselines=false",
	}
}

// short are the arguments of a shortened run in a folder of its own.
func short(t *testing.T, steps int, more ...string) []string {
	t.Helper()
	return append(append(shortened(steps), "--storage", filepath.Join(t.TempDir(), "run")), more...)
}
