package lint_test

import (
	"go/build"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// TestEveryTestHasATier: some target in the Makefile's lists of tiers runs each test of each module.
func TestEveryTestHasATier(t *testing.T) {
	for _, file := range strayTests(t, os.DirFS("../../..")) {
		if file != "storage/s3/given_test.go" { // the chart's tests run it, with their stores
			t.Errorf("no target of make runs the tests in %s; give it the build tag of a suite, or none", file)
		}
	}
}

func TestStrayTestsAreFound(t *testing.T) {
	tree := fstest.MapFS{
		"go.mod": {}, "other/go.mod": {},
		"Makefile": {Data: []byte("CHECKS := test \\\n\tlisted\ntest:\n\t$(TEST) ./...\nlisted:\n\t$(SUITE) listed\nunlisted:\n\t$(SUITE) unlisted\n")},
	}
	for name, constraint := range map[string]string{
		"quick": "unix", "listed": "listed && !race", "unlisted": "unlisted", "both": "listed && race", "on_windows": "listed", "other/quick": "unix",
	} {
		tree[name+"_test.go"] = &fstest.MapFile{Data: []byte("//go:build " + constraint + "\n\npackage p\n\nfunc TestIt(t *testing.T) {}\n")}
	}
	want := []string{"both_test.go", "on_windows_test.go", "other/quick_test.go", "unlisted_test.go"}
	if got := strayTests(t, tree); !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}

// tierTags returns the build tags with which the tiers' targets test each whole module, by its folder. The tag "" stands for a plain go test.
func tierTags(makefile string) map[string][]string {
	makefile = strings.ReplaceAll(makefile, "\\\n", "")
	command := regexp.MustCompile(`(?m)^\t(?:cd (\S+) )?.*(?:\$\(SUITE\) (\w+)|\$\(TEST\).* \./\.\.\.$)`)
	tags := map[string][]string{}
	for _, list := range regexp.MustCompile(`(?m)^(?:CHECKS|SUITES|ON_REQUEST) +:=(.*)`).FindAllStringSubmatch(makefile, -1) {
		for target := range strings.FieldsSeq(list[1]) {
			rule := regexp.MustCompile(`(?m)^` + target + `:.*(\n\t.*)*`).FindString(makefile)
			for _, m := range command.FindAllStringSubmatch(rule, -1) {
				module := path.Clean(m[1])
				tags[module] = append(tags[module], m[2])
			}
		}
	}
	return tags
}

// strayTests lists the files whose tests no tier compiles.
func strayTests(t *testing.T, tree fs.FS) (stray []string) {
	makefile, err := fs.ReadFile(tree, "Makefile")
	if err != nil {
		t.Fatal(err)
	}
	tags, test := tierTags(string(makefile)), regexp.MustCompile(`\nfunc (Test|Fuzz|Example)`)
	err = fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if (name == "bin" || name == ".git") && entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(tree, name)
		if test.Match(text) && !slices.ContainsFunc(tags[moduleOf(tree, name)], func(tag string) bool { return compiles(tree, name, tag) }) {
			stray = append(stray, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return stray
}

// moduleOf returns the folder of a file's module.
func moduleOf(tree fs.FS, name string) string {
	for {
		name = path.Dir(name)
		if _, err := fs.Stat(tree, path.Join(name, "go.mod")); err == nil || name == "." {
			return name
		}
	}
}

// compiles says whether a build for Linux with a tag includes a file. The kernels are also tested on arm64.
func compiles(tree fs.FS, name, tag string) bool {
	c := build.Context{
		GOOS: "linux", GOARCH: "amd64", BuildTags: []string{tag},
		JoinPath: path.Join, OpenFile: func(name string) (io.ReadCloser, error) { return tree.Open(name) },
	}
	if strings.HasPrefix(name, "internal/kernel/") && strings.HasSuffix(name, "_arm64_test.go") {
		c.GOARCH = "arm64"
	}
	included, err := c.MatchFile(path.Split(name))
	return included && err == nil
}
