//go:build python || callers

package python_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testdense"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testsite"
)

// run returns the output of a command in a folder, and fails the test if the command does.
func run(t *testing.T, folder string, env []string, words ...string) string {
	t.Helper()
	var said strings.Builder
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr = folder, append(os.Environ(), env...), &said
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", strings.Join(words, " "), err, out, &said)
	}
	return strings.TrimSpace(string(out))
}

// pinned returns the path of a program from a group of .ci/pins.
func pinned(t *testing.T, group, program string) string {
	t.Helper()
	return pinnedFor(t, "", group, program)
}

// pinnedFor is pinned for a version of Python, or for that of .python-version if it is "".
func pinnedFor(t *testing.T, python, group, program string) string {
	t.Helper()
	return filepath.Join(run(t, "../..", nil, ".ci/pinned", group, python), "bin", program)
}

// installed is a folder with the wheel's contents in site, a copy of the tests, and their models.
type installed struct {
	folder string
	env    []string
}

// buildWheel returns the path of a new wheel.
func buildWheel(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	run(t, "../..", []string{"PUPIL_BUILD_LOCAL=1"}, "make", "wheel", "DIST="+folder) // which then shares its compiled packages with the other tests
	wheels, _ := filepath.Glob(filepath.Join(folder, "pupil_vision-*.whl"))
	if len(wheels) != 1 {
		t.Fatalf("the wheels are %q", wheels)
	}
	return wheels[0]
}

// install takes a version of Python as pinnedFor does.
func install(t *testing.T, python, wheel string) installed {
	t.Helper()
	folder := t.TempDir()
	site := filepath.Join(folder, "site")
	env := []string{"PATH=" + filepath.Join(site, "bin") + ":/usr/bin:/bin:/usr/sbin", "PYTHONPATH=" + site, "PUPIL_S3_CREDENTIALS=env"}
	run(t, folder, env, pinnedFor(t, python, "python", "pip"), "install", "--quiet", "--no-index", "--no-deps", "--target", site, wheel)
	testfile.Write(t, filepath.Join(folder, "example.ipynb"), testfile.Read(t, "example.ipynb"))
	testfile.Write(t, filepath.Join(folder, "clothes.tar"), testfile.Read(t, "../examples/fashion-mnist/test/shard-00000.tar"))
	for to, from := range map[string]string{
		"tests": "tests", "classes": "../examples/fashion-teacher", "boxes": testdense.Folder(t, "boxes"), "masks": testdense.Folder(t, "masks"),
		"settled": "../examples/fashion-teacher",
		"owlvit":  testmodel.Reader(t, "owlvit", "../../internal/zoo/tokenizer/testdata/clip"),
		"siglip":  testmodel.Reader(t, "siglip", "../../internal/zoo/tokenizer/testdata/siglip"),
	} {
		if err := os.CopyFS(filepath.Join(folder, to), os.DirFS(from)); err != nil {
			t.Fatal(err)
		}
	}
	testsite.Settle(t, filepath.Join(folder, "settled"), filepath.Join(folder, "clothes.tar"))
	return installed{folder, env}
}

// pytest runs a command, to which it adds pytest's flags and some files of tests.
func (i installed) pytest(t *testing.T, command []string, files ...string) {
	t.Helper()
	command = append(command, "-m", "pytest", "-q", "--tb=short", "--durations=5", "-W", "error::ResourceWarning", "-W", "error::pytest.PytestUnraisableExceptionWarning")
	t.Log(run(t, filepath.Join(i.folder, "tests"), i.env, append(command, files...)...))
}
