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

func TestWheel(t *testing.T) {
	t.Parallel()
	install(t).pytest(t, []string{pinned(t, "python", "python")}, "test_imports.py", "test_model.py", "test_routes.py", "test_processes.py", "test_training.py", "test_deepstack.py")
}

// TestSurface checks that the package keeps the names, fields, arguments and keywords of the releases.
func TestSurface(t *testing.T) {
	t.Parallel()
	lines := run(t, ".", []string{"PYTHONPATH=."}, pinned(t, "python", "python"), "-B", "tests/surface.py")
	testfile.Promised(t, "testdata/surface.txt", strings.Split(lines, "\n"), *update)
}
