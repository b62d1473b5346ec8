//go:build cluster || partitions

package testcluster_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/coordinator/run/chaos"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// someCores are the numbers of cores that this process may use: at least two, unless it has only one.
func someCores(t *testing.T) []string {
	_, allowed, _ := strings.Cut(string(testfile.Read(t, "/proc/self/status")), "Cpus_allowed_list:")
	allowed, _, _ = strings.Cut(allowed, "\n")
	return regexp.MustCompile(`\d+`).FindAllString(allowed, -1)
}

// bucketFaults strike the runs' storage in each way that this process may.
func bucketFaults(at string) (lines string) {
	for _, k := range chaos.Able(false) {
		if k == chaos.Fail || k == chaos.Full {
			lines += fmt.Sprintf("  - {at: %s, do: %s, whom: bucket, for: 3s}\n", at, k)
		}
	}
	return lines
}

// chaosReport is what is looked at of a run's report.
type chaosReport struct {
	Faults      int        `json:"faults"`
	HashEqual   bool       `json:"hash_equal"`
	Lost        *int       `json:"samples_lost"`
	Repeated    *int       `json:"samples_repeated"`
	StepsLost   *int       `json:"steps_lost"`
	ExactlyOnce bool       `json:"exactly_once"`
	SHA256      string     `json:"sha256"`
	QuietFrom   string     `json:"quiet_from"`
	Generations int        `json:"generations"`
	Goodput     float64    `json:"goodput"`
	Injected    []injected `json:"injected"`
	Recovery    struct {
		P50 float64 `json:"p50"`
		P99 float64 `json:"p99"`
		Max float64 `json:"max"`
	} `json:"recovery_ms"`
}

// injected is a fault of the schedule, whom it struck, and why it was not made.
type injected struct {
	Fault   string `json:"fault"`
	Whom    string `json:"whom"`
	Skipped string `json:"skipped"`
}

// strike runs a short job under a schedule, with the product's own command, and requires the result of the quiet run. The job takes all
// the processor time that it can get for as long as the schedule lasts, so it gets one core.
func strike(t *testing.T, core, schedule string, flags ...string) (r chaosReport) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "faults.yaml")
	testfile.Write(t, file, []byte(schedule))
	b := testcluster.Build(t).With("GOMAXPROCS=2") // so that goroutines still interleave freely
	cmd := b.Command(t.Context(), "taskset", append([]string{
		"--cpu-list", core, b.Coordinator,
		"chaos", demo, "--schedule", file, "--json", "--folder", filepath.Join(t.TempDir(), "chaos"), "--set", "batch=64", "--set", "student.width=0.25", "--set", "dataset.test=", "--set", "checkpoint.every=20",
	}, flags...)...)
	cmd.Dir = testcluster.Root()
	var out, messages bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &messages
	err := cmd.Run()
	t.Logf("%s\n%s", messages.String(), out.String())
	if err != nil {
		t.Fatal(err)
	}
	testfile.JSON(t, out.Bytes(), &r)
	if !r.HashEqual || !r.ExactlyOnce || r.SHA256 == "" {
		t.Errorf("%+v", r)
	}
	if r.Lost == nil || *r.Lost != 0 || r.Repeated == nil || *r.Repeated != 0 || r.StepsLost == nil || r.Goodput <= 0 {
		t.Errorf("samples, steps or goodput: %s", out.String())
	}
	if q := r.Recovery; !(q.P50 > 0 && q.P50 <= q.P99 && q.P99 <= q.Max) {
		t.Errorf("recovery %+v", q)
	}
	return r
}
