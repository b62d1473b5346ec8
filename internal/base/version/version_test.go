package version_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"pupil/internal/base/version"
)

func TestFingerprintIsTheBuildID(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "tool", "buildid", self).Output()
	if err != nil {
		t.Fatal(err)
	}
	if got, err := version.Fingerprint(); err != nil || got != strings.TrimSpace(string(out)) {
		t.Errorf("the fingerprint is %q, %v; the build ID %q", got, err, out)
	}
}
