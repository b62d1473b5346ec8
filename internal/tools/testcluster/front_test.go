//go:build integration

package testcluster_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/base/front"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// callPupil runs pupil in a folder, through a link there, and returns all its output.
func callPupil(t *testing.T, folder, args string, code int) string {
	t.Helper()
	b, link := testcluster.Build(t), filepath.Join(folder, "pupil")
	if err := os.Symlink(b.Pupil(), link); err != nil && !os.IsExist(err) {
		t.Fatal(err)
	}
	cmd := b.Command(t.Context(), link, strings.Fields(args)...)
	cmd.Dir, cmd.Args[0] = folder, "pupil"
	said, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		t.Fatalf("pupil %s: exit code %d\n%s", args, cmd.ProcessState.ExitCode(), said)
	}
	for _, c := range front.Commands {
		if regexp.MustCompile(`\b` + c.Program + `\s+` + c.Name + `\b`).Match(said) {
			t.Errorf("pupil %s names another program:\n%s", args, said)
		}
	}
	return string(said)
}

func TestHelpOfPupil(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	if help := callPupil(t, folder, "--help", 0); strings.Count(help, "\n") > 24 || regexp.MustCompile(`.{81}`).MatchString(help) || help != callPupil(t, folder, "", 0) {
		t.Errorf("the help does not fit 24 lines of 80 columns:\n%s", help)
	}
	for _, c := range front.Commands {
		brief, whole := callPupil(t, folder, "help "+c.Name, 0), callPupil(t, folder, c.Name+" --help-all", 0)
		expect(t, whole, `(?s)\n  pupil `+c.Name+`\b.*--log-level`)
		if c.About != "" && (strings.Count(brief, "\n  --") != len(c.Flags) || !strings.Contains(brief, "pupil "+c.Name+" --help-all")) {
			t.Errorf("pupil help %s:\n%s", c.Name, brief)
		}
	}
	for args, want := range map[string]string{
		"predikt a b":   `^pupil: pupil has no command "predikt"; did you mean predict\?`,
		"submit a.yaml": `run coordinator submit`,
		"join --help":   `run worker join`,
		"train photos":  `^pupil: pupil train needs .*; see pupil train --help`,
		"serve --data":  `to start a cluster, run coordinator serve`,
	} {
		expect(t, callPupil(t, folder, args, 2), want)
	}
	for args, want := range map[string]string{
		"--version":               `^pupil \S+ \(numerics`,
		"completion bash":         `complete .* pupil\n`,
		"__complete pre":          `^predict\t.*\npreview\b`,
		"__complete predict --so": `^--sort\t`,
		"__complete train --minu": `^--minutes\t`,
	} {
		expect(t, callPupil(t, folder, args, 0), want)
	}
}

// TestPupil trains and predicts with one configuration file, which has sections for both programs.
func TestPupil(t *testing.T) {
	t.Parallel()
	folder := clothes(t, 25)
	testfile.Write(t, filepath.Join(folder, "pupil.yaml"), []byte("train: {minutes: 0.2, teacher: none, start-from: none, set: [steps=60, student.width=0.25]}\npredict: {top: 2}\n"))
	expect(t, callPupil(t, folder, "--config pupil.yaml train few/train run", 0), `Use it:\n  pupil predict run\b`)
	expect(t, callPupil(t, folder, "predict --config pupil.yaml run few/test/0", 0), `(?m)^\S+\t\d [\d.]+%\t\d [\d.]+%(\t\D.*)?$`)
	expect(t, callPupil(t, folder, "init few/train job --teacher run --start-from run --minutes 1", 0), `pupil run job/job\.yaml`)
	expect(t, callPupil(t, folder, "export run --out model.onnx", 0), `model\.onnx`)
	testfile.Write(t, filepath.Join(folder, "pupil.yaml"), []byte("train: {hold-outs: 0.2}\n"))
	expect(t, callPupil(t, folder, "predict --config pupil.yaml run few/test/0", 2), `the nearest is train.hold-out`)
}

// What pupil prints is not rewritten, so a class that is named like a command keeps its name.
func TestClassNamedLikeACommand(t *testing.T) {
	t.Parallel()
	folder := clothes(t, 3)
	if err := os.Rename(filepath.Join(folder, "few", "train", "0"), filepath.Join(folder, "few", "train", "worker inspect")); err != nil {
		t.Fatal(err)
	}
	b := testcluster.Build(t)
	for _, args := range []string{"data import few/train packed", "data inspect packed"} {
		cmd := b.Command(t.Context(), b.Pupil(), strings.Fields(args)...)
		cmd.Dir = folder
		if said, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(said), "pupil inspect") {
			t.Errorf("pupil %s: %v\n%s", args, err, said)
		} else if strings.HasPrefix(args, "data inspect") {
			expect(t, string(said), `worker inspect`)
		}
	}
}
