//go:build python

package python_test

import "testing"

func TestLinters(t *testing.T) {
	t.Parallel()
	ruff := pinned(t, "ruff", "ruff")
	run(t, ".", nil, ruff, "check", "--no-cache")
	run(t, ".", nil, ruff, "format", "--no-cache", "--diff")
	run(t, ".", nil, pinned(t, "python", "mypy"), "--cache-dir", t.TempDir(), "pupil_vision", "hatch_build.py")
}

func TestWheel(t *testing.T) {
	t.Parallel()
	install(t).pytest(t, []string{pinned(t, "python", "python")}, "test_model.py", "test_training.py", "test_deepstack.py")
}
