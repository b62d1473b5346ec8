//go:build callers

package python_test

import (
	"path/filepath"
	"testing"
)

func TestCallers(t *testing.T) {
	i := install(t, "", buildWheel(t))
	t.Run("supervision and the notebook", func(t *testing.T) {
		i.pytest(t, []string{pinned(t, "callers", "python")}, "test_callers.py")
	})
	t.Run("Label Studio", func(t *testing.T) { // which contacts its makers, and so gets only a loopback of its own
		run(t, "../..", nil, ".ci/apt", "iproute2")
		i.env = append(i.env, "LABEL_STUDIO="+pinned(t, "label-studio", "label-studio"))
		alone := []string{"unshare", "--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$@"`, "sh"}
		i.pytest(t, append(alone, pinned(t, "python", "python")), "test_label_studio.py")
	})
}

// TestFromGit installs the last commit as the manual says.
func TestFromGit(t *testing.T) {
	clone, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	site := t.TempDir()
	run(t, site, nil, pinned(t, "python", "pip"), "install", "--quiet", "--no-deps", "--target", site, "git+file://"+clone+"#subdirectory=deploy/python")
	run(t, site, []string{"PYTHONPATH=" + site}, filepath.Join(site, "bin", "worker"), "--version")
}
