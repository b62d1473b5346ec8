//go:build packaging

package testcluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// installPackage has dpkg install Pupil's package into an empty root, as an upgrade of a package that owned /usr/bin/worker. It checks that the name
// stays Pupil's, except while Debian's file manager is installed. The file manager stays for the rest of the test, so that the coordinator could mistake it
// for its worker.
func installPackage(t *testing.T, deb, root string) {
	t.Helper()
	run := func(name string, args ...string) string {
		t.Helper()
		out, err := exec.Command(name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
		return string(out)
	}
	dpkg := func(action, operand string) {
		t.Helper()
		run("dpkg", "--root="+root, "--log="+os.DevNull, "--force-not-root,script-chrootless,bad-path,unsafe-io", action, operand)
	}
	owner := func(name string) string { // builds a package that owns the contested files
		folder := filepath.Join(t.TempDir(), name)
		testfile.Write(t, filepath.Join(folder, "DEBIAN/control"), fmt.Appendf(nil, "Package: %s\nVersion: 0.5\nArchitecture: all\n", name))
		testfile.Write(t, filepath.Join(folder, "usr/bin/worker"), []byte("#!/bin/sh\necho another program\n"))
		testfile.Write(t, filepath.Join(folder, "usr/share/man/man1/worker.1.gz"), nil)
		run("chmod", "-R", "755", folder)
		run("dpkg-deb", "--build", folder)
		return folder + ".deb"
	}
	expect := func(program, want string) {
		t.Helper()
		if got := run(filepath.Join(root, "usr/bin", program), "--version"); !strings.HasPrefix(got, want) {
			t.Errorf("%s --version prints %q, want %q", program, got, want)
		}
	}
	testfile.Write(t, filepath.Join(root, "var/lib/dpkg/status"), nil)
	testfile.Write(t, filepath.Join(root, "etc/passwd"), nil)

	dpkg("--install", owner("pupil"))
	dpkg("--install", deb)
	expect("worker", "worker ")
	dpkg("--install", owner("worker"))
	expect("worker", "another program")
	expect("pupil-worker", "worker ")
	t.Cleanup(func() {
		dpkg("--remove", "worker")
		expect("worker", "worker ")
		dpkg("--remove", "pupil")
		if left := run("find", root, "-type", "l"); left != "" {
			t.Errorf("the package leaves links behind:\n%s", left)
		}
	})
}
