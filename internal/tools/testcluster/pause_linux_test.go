//go:build cluster

package testcluster_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
	"syscall"
	"testing"

	"pupil/internal/base/system"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
)

// TestCtrlZ: the signals of a shell stop and continue all of a run's processes, and the student is the same.
func TestCtrlZ(t *testing.T) {
	t.Parallel()
	const steps = 12
	b := testcluster.Build(t)
	cmd := b.Command(t.Context(), b.Coordinator, append([]string{"run", demo, "--json"}, short(t, steps, "--workers", "2")...)...)
	var result bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.SysProcAttr = testcluster.Root(), &result, system.OwnGroup()
	messages, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	pids := []int{cmd.Process.Pid}
	for lines := bufio.NewScanner(messages); lines.Scan() && !strings.Contains(lines.Text(), "step 1 of"); {
		var worker, pid int
		if _, err := fmt.Sscanf(lines.Text(), "worker-%d started (pid %d)", &worker, &pid); err == nil {
			pids = append(pids, pid)
		}
	}
	for _, s := range []syscall.Signal{syscall.SIGTSTP, syscall.SIGCONT, syscall.SIGTSTP, syscall.SIGCONT} {
		if err := syscall.Kill(-pids[0], s); err != nil || len(pids) != 3 {
			t.Fatalf("%v; the processes are %v", err, pids)
		}
		for _, pid := range pids {
			testlimit.Until(t, fmt.Sprintf("process %d to follow the signal %q", pid, s), func() bool {
				return bytes.Contains(testfile.Read(t, fmt.Sprintf("/proc/%d/stat", pid)), []byte(") T")) == (s == syscall.SIGTSTP)
			})
		}
	}
	rest, _ := io.ReadAll(messages)
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v\n%s", err, rest)
	}
	var s testcluster.Summary
	if testfile.JSON(t, result.Bytes(), &s); s.WeightsSHA256 != quiet(t, shortened(steps)...) {
		t.Errorf("the pauses have changed the student:\n%s", rest)
	}
}
