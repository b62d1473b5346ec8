//go:build python

package python_test

import (
	"flag"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

var update = flag.Bool("update", false, "add the current names to testdata/surface.txt")

func TestLinters(t *testing.T) {
	t.Parallel()
	ruff := pinned(t, "ruff", "ruff")
	run(t, ".", nil, ruff, "check", "--no-cache")
	run(t, ".", nil, ruff, "format", "--no-cache", "--diff")
	run(t, ".", nil, pinned(t, "python", "mypy"), "--cache-dir", t.TempDir(), "pupil_vision", "hatch_build.py")
}

// TestWheel runs the package's tests on the oldest Python that it supports, and on the latest.
func TestWheel(t *testing.T) {
	t.Parallel()
	wheel := buildWheel(t)
	for _, version := range []string{"3.14", "3.15"} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			python := pinnedFor(t, version, "python", "python")
			if got := run(t, ".", nil, python, "--version"); !strings.HasPrefix(got, "Python "+version+".") {
				t.Fatalf("%s is %s", python, got)
			}
			install(t, version, wheel).pytest(t, []string{python},
				"test_imports.py", "test_model.py", "test_routes.py", "test_processes.py", "test_training.py", "test_deepstack.py")
		})
	}
}

// TestSurface checks that the package keeps the names, fields, arguments and keywords of the releases.
func TestSurface(t *testing.T) {
	t.Parallel()
	lines := run(t, ".", []string{"PYTHONPATH=."}, pinned(t, "python", "python"), "-B", "tests/surface.py")
	testfile.Promised(t, "testdata/surface.txt", strings.Split(lines, "\n"), *update)
}
