package lint_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestSuitesCoverTheTree: .ci/suites has a line for each further suite and for nothing else, its paths exist, and all of the product reaches some suite.
func TestSuitesCoverTheTree(t *testing.T) {
	const root = "../../.."
	makefile := strings.ReplaceAll(string(testfile.Read(t, filepath.Join(root, "Makefile"))), "\\\n", "")
	want := strings.Fields("all " + regexp.MustCompile(`(?m)^SUITES +:=(.*)`).FindStringSubmatch(makefile)[1])
	var suites, paths []string
	for line := range strings.Lines(string(testfile.Read(t, filepath.Join(root, ".ci", "suites")))) {
		if words := strings.Fields(line); len(words) > 0 && words[0] != "#" {
			suites, paths = append(suites, words[0]), append(paths, words[1:]...)
		}
	}
	slices.Sort(suites)
	if slices.Sort(want); !slices.Equal(slices.Compact(suites), want) {
		t.Errorf(".ci/suites must have lines for exactly these: %v", want)
	}
	for _, name := range paths {
		if _, err := os.Stat(filepath.Join(root, name)); err != nil {
			t.Errorf(".ci/suites: %v", err)
		}
	}
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		if (slices.Contains(paths, name) || name == "internal/tools" || name == "bin" || name == ".git") && entry.IsDir() {
			return fs.SkipDir
		}
		if path.Ext(name) == ".go" {
			t.Errorf("a change to %s reaches no suite; add its folder to .ci/suites", name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// TestReachedSuites changes a small repository in several ways, and runs its suites with this one's scripts.
func TestReachedSuites(t *testing.T) {
	repository := t.TempDir()
	testfile.Copy(t, filepath.Join(repository, ".ci"), "../../../.ci")
	for name, text := range map[string]string{
		".ci/suites":         "all go.mod\ntest-pages page\ntest-ring ring\ntest-ring store\nraces ring\n",
		".gitignore":         "/bin/\n/broken\n",
		"Makefile":           "test-pages races:\n\ttrue\ntest-ring:\n\ttest ! -e broken\n",
		"ring/ring.go":       "package ring\n",
		"whole/page_test.go": "//go:build pages\n",
		"whole/ring_test.go": "//go:build ring && linux\n",
	} {
		testfile.Write(t, filepath.Join(repository, name), []byte(text))
	}
	shell := func(script string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
		cmd.Dir, cmd.Env = repository, append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "MAKEFLAGS=")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return strings.Join(strings.Fields(string(out)), " ")
	}
	const commit = "git add . && git -c user.name=a -c user.email=a@example.org commit -qm a"
	shell("chmod +x .ci/* && mkdir page store whole/testdata && git init -q && " + commit + " && git tag base")
	reaches := func(change, want string) {
		t.Helper()
		shell(change)
		if got := shell(".ci/reached base test-pages test-ring races"); got != want {
			t.Errorf("after %s the suites are %q, want %q", change, got, want)
		}
	}
	for change, want := range map[string]string{
		"touch notes.txt":                  "",
		"touch go.mod":                     "test-pages test-ring races",
		"touch store/new.go && " + commit:  "test-ring",
		"git mv ring/ring.go page/ring.go": "test-pages test-ring races",
		"touch ring/ring_test.go":          "races",
		"echo >>whole/page_test.go":        "test-pages",
		"touch whole/helpers_test.go":      "test-pages test-ring",
		"touch whole/testdata/script.js":   "test-pages test-ring",
	} {
		reaches("git reset -q --hard base && git clean -qfd && mkdir -p page store whole/testdata && "+change, want)
	}

	reaches("touch go.mod broken && ! .ci/steps test-pages test-ring", "test-ring races")
	reaches("rm broken && .ci/steps test-ring races && "+commit, "")
	reaches("touch page/new.go", "test-pages")
}
