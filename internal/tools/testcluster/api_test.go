//go:build guides

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/coordinator/api"
	"pupil/coordinator/cluster"
	"pupil/internal/job"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestAPIExamples runs the shell examples of docs/api.md against a coordinator. Only its address and the token's path are changed.
func TestAPIExamples(t *testing.T) {
	t.Parallel()
	commands := "set -eu\n"
	if _, err := exec.LookPath("curl"); err != nil {
		commands += filepath.Join(testcluster.Root(), ".ci", "apt") + " curl\n"
	}
	page := testfile.Read(t, filepath.Join(testcluster.Root(), "docs", "api.md"))
	for _, block := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```$").FindAllSubmatch(page, -1) {
		commands += string(block[1])
	}
	c := testcluster.StartCoordinators(t, 1)
	c.JSON(&api.Status{}, "status") // waits for a leader
	file := filepath.Join(c.Folder, "job.yaml")
	testfile.Write(t, file, []byte("name: faces\ndataset: { train: faces/train }\nsteps: 10\n"))

	cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.NewReplacer("http://127.0.0.1:7070", c.APIs[0], "~/.config/pupil/", "").Replace(commands))
	cmd.Dir = c.Folder
	cmd.Env = append(os.Environ(), "no_proxy=*", "PATH="+filepath.Dir(testcluster.Build(t).Coordinator)+":"+os.Getenv("PATH"))
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s\n%s", err, out, &messages)
	}
	var submitted, raised, cancelled api.Run
	var detail api.Detail
	responses := json.NewDecoder(bytes.NewReader(out))
	for _, v := range []any{&submitted, &detail, &raised, &cancelled} {
		if err := responses.Decode(v); err != nil {
			t.Fatalf("%T: %v in\n%s", v, err, out)
		}
	}
	if raised.Priority != 1 {
		t.Errorf("the priority is %d", raised.Priority)
	}
	for event := (api.Event{}); event.Run != submitted.Run; {
		if err := responses.Decode(&event); err != nil {
			t.Fatalf("no event of the run: %v in\n%s", err, out)
		}
	}
	spec, err := job.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if submitted.Phase != cluster.Waiting || detail.Digest != spec.Digest() || cancelled.Phase == cluster.Waiting {
		t.Errorf("want a run of the job that waits and is then cancelled; the responses are\n%s", out)
	}
}
