//go:build e2e

package testcluster_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
)

// TestInstalled: the example runs from an empty folder with the programs as each way of installing them leaves them.
func TestInstalled(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	command := func(name string, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), name, args...)
		cmd.Dir = testcluster.Root()
		cmd.Env = append(cmd.Environ(), "DPKG_DEB_COMPRESSOR_LEVEL=0", "GZIP_LEVEL=1") // the usual ones take over a minute
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
	}
	command("make", "install", "PREFIX="+filepath.Join(work, "prefix"))
	command("deploy/make-dist", work, "v1", "amd64")
	command("tar", "-C", work, "-xzf", filepath.Join(work, "pupil-v1-linux-amd64.tar.gz"))
	command("dpkg-deb", "-x", filepath.Join(work, "pupil-v1-amd64.deb"), filepath.Join(work, "package"))
	command("sh", "-c", `grep "sha256 \"$(sha256sum <"$0/pupil-v1-linux-amd64.tar.gz" | cut -c -64)" "$0/pupil.rb"`, work)
	weights := map[string]string{}
	for _, folder := range []string{"prefix", "pupil-v1-linux-amd64", "package/usr"} {
		cmd := exec.CommandContext(t.Context(), filepath.Join(work, folder, "bin", "coordinator"), append([]string{"run", "--example", "--json"}, shortened(6)...)...)
		cmd.Dir = t.TempDir()
		cmd.Env = []string{"HOME=" + cmd.Dir, "PATH=/usr/bin:/bin", "PUPIL_S3_CREDENTIALS=env"}
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		var s testcluster.Summary
		if err == nil {
			err = json.Unmarshal(out, &s)
		}
		if err != nil {
			t.Fatalf("%s: %v\n%s", folder, err, out)
		}
		weights[s.WeightsSHA256] = folder
		if found, err := filepath.Glob(filepath.Join(cmd.Dir, "runs", "*", "student", "model.safetensors")); err != nil || len(found) != 1 {
			t.Errorf("%s: students %q, error %v", folder, found, err)
		}
	}
	if len(weights) != 1 {
		t.Errorf("the example gives %d different students", len(weights))
	}
	for _, page := range []string{"coordinator-run.1", "worker-classify.1"} {
		if _, err := os.Stat(filepath.Join(work, "prefix", "share", "man", "man1", page)); err != nil {
			t.Error(err)
		}
	}
}
