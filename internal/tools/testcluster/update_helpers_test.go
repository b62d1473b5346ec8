//go:build training || cluster || emulated

package testcluster_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// updater trains and updates students in a folder.
type updater struct {
	*testing.T
	folder string
}

type updated struct {
	evaluate.Summary
	Init       plan.Result
	NothingNew bool `json:"nothing_new"`
}

func (u updater) path(name string) string { return filepath.Join(u.folder, name) }

func (u updater) do(args string) (s updated) {
	u.Helper()
	testfile.JSON(u, runIn(u.T, u.folder, testcluster.Build(u).Coordinator, args+" --json"), &s)
	return s
}

func (u updater) refuse(args, message string) {
	u.Helper()
	cmd := exec.CommandContext(u.Context(), testcluster.Build(u).Coordinator, strings.Fields(args)...)
	cmd.Dir = u.folder
	said, _ := cmd.CombinedOutput()
	if expect(u.T, string(said), message); cmd.ProcessState.ExitCode() != 2 {
		u.Errorf("%s: exit code %d", args, cmd.ProcessState.ExitCode())
	}
}

func (u updater) move(from, to string) {
	u.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(u.path(to)), 0o755), os.Rename(u.path(from), u.path(to))); err != nil {
		u.Fatal(err)
	}
}
