package check_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moby/buildkit/frontend/dockerfile/instructions"
	"github.com/moby/buildkit/frontend/dockerfile/linter"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

// TestContainerfile wants, of each program, an image for a user without rights. Each gets the folder with pupil and its links, since COPY would follow
// a link that it is given by itself.
func TestContainerfile(t *testing.T) {
	parsed, err := parser.Parse(bytes.NewReader(read(t, "../Containerfile")))
	if err != nil {
		t.Fatal(err)
	}
	if len(parsed.Warnings) > 0 {
		t.Errorf("warnings: %+v", parsed.Warnings)
	}
	said := linter.New(&linter.Config{Warn: func(rule, description, _, message string, _ []parser.Range) {
		t.Errorf("%s: %s: %s", rule, message, description)
	}})
	stages, _, err := instructions.Parse(parsed.AST, said)
	if err != nil {
		t.Fatal(err)
	}
	programs := []string{"coordinator", "worker"}
	var found []string
	for _, s := range stages {
		if !slices.Contains(programs, s.Name) {
			continue
		}
		found = append(found, s.Name)
		if s.BaseName != "scratch" {
			t.Errorf("%s begins with %s", s.Name, s.BaseName)
		}
		user, entry, has := "", "", false
		for _, c := range s.Commands {
			switch c := c.(type) {
			case *instructions.UserCommand:
				user = c.User
			case *instructions.EntrypointCommand:
				entry = strings.Join(c.CmdLine, " ")
			case *instructions.CopyCommand:
				has = has || c.DestPath == "/" && slices.Equal(c.SourcePaths, []string{"/out"})
			}
		}
		if user != "65532:65532" || entry != "/"+s.Name || !has {
			t.Errorf("%s: user %q, entry point %q, programs copied: %v", s.Name, user, entry, has)
		}
	}
	if !slices.Equal(found, programs) {
		t.Errorf("images: %s", found)
	}
	for _, want := range []string{"-o /out/ ./deploy/pupil", "ln -s pupil /out/coordinator", "ln -s pupil /out/worker"} {
		if !slices.ContainsFunc(stages[0].Commands, func(c instructions.Command) bool {
			run, ok := c.(*instructions.RunCommand)
			return ok && strings.Contains(strings.Join(run.CmdLine, " "), want)
		}) {
			t.Errorf("the build does not run %q", want)
		}
	}
}

// TestContextIsEnough builds the programs from what the images are built from: the files of the tree without those that the
// Containerfile's list of ignored ones names.
func TestContextIsEnough(t *testing.T) {
	var ignored []string
	for line := range strings.Lines(string(read(t, "../Containerfile.dockerignore"))) {
		if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			ignored = append(ignored, line)
		}
	}
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	context := t.TempDir()
	for _, e := range entries {
		if slices.Contains(ignored, e.Name()) {
			continue
		}
		from, to := filepath.Join(root, e.Name()), filepath.Join(context, e.Name())
		if e.IsDir() {
			err = os.CopyFS(to, os.DirFS(from))
		} else {
			err = os.WriteFile(to, read(t, from), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, line := range ignored {
		if folder, ok := strings.CutPrefix(line, "!"); ok {
			if err := os.CopyFS(filepath.Join(context, folder), os.DirFS(filepath.Join(root, folder))); err != nil {
				t.Fatal(err)
			}
		}
	}
	list := exec.Command("go", "list", "-deps", "./deploy/pupil") // it also wants the embedded files
	list.Dir = context
	if out, err := list.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
