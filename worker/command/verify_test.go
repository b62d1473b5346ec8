package command

import (
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
)

// TestVerifyCommand looks at its exit codes and at what it prints; worker/inspection tests what it finds.
func TestVerifyCommand(t *testing.T) {
	folder := copied(t)
	text, _, err := perform(verifyCommand(), nil, folder)
	if err != nil || !strings.Contains(text, "weights_sha256") || !strings.Contains(text, "nothing beside it says") {
		t.Errorf("a folder of an older version: %v\n%s", err, text)
	}
	run := t.TempDir()
	testfile.Copy(t, filepath.Join(run, "student"), teacher)
	for name, content := range map[string]string{"run.json": `{}`, "summary.json": `{"weights_sha256": "00"}`} {
		testfile.Write(t, filepath.Join(run, name), []byte(content))
	}
	text, _, err = perform(verifyCommand(), nil, run, "--json")
	if err == nil || !strings.Contains(err.Error(), "summary.json says 00") || !strings.Contains(text, `"faults":["the weights have`) {
		t.Errorf("weights of another run: %v\n%s", err, text)
	}
	unfinished := t.TempDir()
	testfile.Write(t, filepath.Join(unfinished, "run.json"), []byte("{}"))
	for _, x := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{folder}, 0, ""},
		{[]string{run}, 1, "do not belong together"},
		{[]string{unfinished}, 1, "has no complete student"},
		{[]string{t.TempDir()}, 2, "neither a run nor a student's folder"},
		{nil, 2, "needs the folder"},
	} {
		if code, messages := exits(t, append([]string{"verify"}, x.args...)...); code != x.code || !strings.Contains(messages, x.want) {
			t.Errorf("%v: exit code %d, want %d\n%s", x.args, code, x.code, messages)
		}
	}
}
