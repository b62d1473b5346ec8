//go:build packaging

package testcluster_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestInstalled: the example runs from an empty folder with the programs as each way of installing them leaves them.
// It is not parallel, since TestRelease would compile the same packages at the same time.
func TestInstalled(t *testing.T) {
	work := t.TempDir()
	shell(t, `make install PREFIX="$work/prefix"; deploy/make-dist "$work" v1 amd64; cd "$work"; tar -xzf pupil-v1-linux-amd64.tar.gz
		grep -q 'run --example' pupil-v1-linux-amd64/README.md; grep "sha256 \"$(sha256sum <pupil-v1-linux-amd64.tar.gz | cut -c -64)" pupil.rb`, "work="+work)
	installPackage(t, filepath.Join(work, "pupil-v1-amd64.deb"), filepath.Join(work, "package"))
	weights := map[string]string{}
	for _, folder := range []string{"prefix", "pupil-v1-linux-amd64", "package/usr"} {
		settings := shortened(6)
		if folder == "prefix" {
			settings = []string{"--workers", "2", "--set", "epochs=2", "--set", "evaluate.baselines=false", "--set", "evaluate.bank=500"}
		}
		cmd := exec.CommandContext(t.Context(), filepath.Join(work, folder, "bin", "pupil"), append([]string{"run", "--example", "--json"}, settings...)...)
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
		switch found, err := filepath.Glob(filepath.Join(cmd.Dir, "runs", "*", "student", "model.safetensors")); {
		case err != nil || len(found) != 1:
			t.Errorf("%s: students %q, error %v", folder, found, err)
		case folder == "prefix":
			expectDemo(t, s, found[0])
		default:
			weights[s.WeightsSHA256] = folder
		}
	}
	if len(weights) != 1 {
		t.Errorf("the example gives %d different students", len(weights))
	}
	for _, page := range []string{"pupil.1", "coordinator-run.1", "worker-classify.1"} {
		if _, err := os.Stat(filepath.Join(work, "prefix", "share", "man", "man1", page)); err != nil {
			t.Error(err)
		}
	}
}

// expectDemo checks a tenth of the job of `make demo`, after which its small student is already well on its way.
func expectDemo(t *testing.T, s testcluster.Summary, weights string) {
	t.Helper()
	if s.Classifier.Accuracy < 0.8 || s.MutualInformation < 0.02 {
		t.Errorf("the accuracy is %.3f and the mutual information %.3f nat; want at least 0.8 and 0.02", s.Classifier.Accuracy, s.MutualInformation)
	}
	teacher := testfile.Read(t, filepath.Join(testcluster.Root(), "deploy/examples/fashion-teacher/model.safetensors"))
	if trained := testfile.Read(t, weights); 5*len(trained) > len(teacher) {
		t.Errorf("the student has %d bytes, more than a fifth of the teacher's %d", len(trained), len(teacher))
	}
}
