//go:build browser

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
)

// TestStudioOnCluster trains on a cluster from the page, with a teacher and a token that may submit. The studio is killed meanwhile, and the student is that of a run
// on one machine. Another training is stopped, and leaves its best student. Nobody's images are left at the cluster.
func TestStudioOnCluster(t *testing.T) {
	t.Parallel()
	const each = 20
	project := filepath.Join(t.TempDir(), "mine")
	for down, class := range []string{"across", "down"} {
		for n := range each {
			stripes(t, filepath.Join(project, "pictures", class, fmt.Sprint(n, ".png")), down == 1, uint64(n))
		}
	}
	for n := range 4 {
		stripes(t, filepath.Join(project, "pictures", "unlabelled", fmt.Sprint(n, ".png")), n%2 == 1, uint64(each+n))
	}
	choices := `{"minutes": 0.1, "known": false, "overrides": {"student.width": "0.25", "epochs": "60", "checkpoint.every": "20"}}`
	testfile.Write(t, filepath.Join(project, "studio.json"), []byte(choices))
	c := testcluster.StartCluster(t, 1)
	c.StartWorker("w0")
	c.StartWorker("w1")
	until(t, c, func(s status) bool { return len(s.Workers) == 2 })
	token := filepath.Join(t.TempDir(), "token")
	if out, messages, code := c.Do("tokens", "add", "anna", "--role", "submitter", "--out", token); code != 0 {
		t.Fatalf("exit code %d\n%s%s", code, out, messages)
	}
	there := []string{"--cluster", "--coordinator", c.APIs[0], "--token-file", token, "--teacher", testmodel.Folder(t, "dinov2")}

	studio, url := startStudio(t, project, there...)
	page := newStudioPage(url)
	page.ask(t, "/train", map[string]bool{"further": false})
	page.wait(t, func(s studioState) bool { return len(s.Students) > 0 || s.Training != nil && s.Training.Step > 0 })
	if err := studio.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = studio.Wait()
	studio, url = startStudio(t, project, there...)
	page = newStudioPage(url)
	page.wait(t, func(s studioState) bool { return len(s.Students) == 1 })
	var small struct{ Bytes int }
	if page.see(t, "/students/1/about/tflite-int8", &small); small.Bytes == 0 {
		t.Error("there is no export in int8 once the images have left the cluster")
	}
	page.ask(t, "/choices", map[string]any{"minutes": 0.1, "overrides": map[string]string{"student.width": "0.25", "epochs": "100000", "checkpoint.every": "20"}})
	page.ask(t, "/train", map[string]bool{"further": true})
	page.wait(t, func(s studioState) bool { return s.Training != nil && s.Training.Step > 20 })
	page.ask(t, "/stop", nil)
	page.wait(t, func(s studioState) bool { return len(s.Students) == 2 })
	if err := studio.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	if err := studio.Wait(); err != nil {
		t.Errorf("the studio: %v", err)
	}

	if left, err := testbucket.Open(t, "file://"+filepath.Join(c.Folder, "runs")).List(t.Context(), ""); err != nil || len(left) > 0 {
		t.Errorf("at the cluster there are %v, %v", left, err)
	}
	var summary struct {
		Outcome string
		Weights string `json:"weights_sha256"`
	}
	testfile.JSON(t, testfile.Read(t, filepath.Join(project, "training-1", "run", "summary.json")), &summary)
	job, err := filepath.Rel(testcluster.Root(), filepath.Join(project, "training-1", "job", "job.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	alone := testcluster.Run(t, job, "--set", "student.width=0.25", "--set", "epochs=60", "--set", "checkpoint.every=20", "--storage", filepath.Join(t.TempDir(), "run"))
	if summary.Outcome != "finished" || summary.Weights != alone.WeightsSHA256 {
		t.Errorf("the cluster's run: %+v; on one machine the weights are %s", summary, alone.WeightsSHA256)
	}
}

// studioState is what a studio's page is told.
type studioState struct {
	Students []int
	Training *struct {
		Step  int
		Error string
	}
}

// wait returns when ok does.
func (p studioPage) wait(t *testing.T, ok func(studioState) bool) {
	t.Helper()
	for tick := time.NewTicker(200 * time.Millisecond); ; <-tick.C {
		var s studioState
		if p.see(t, "/state", &s); s.Training != nil && s.Training.Error != "" {
			t.Fatal(s.Training.Error)
		}
		if ok(s) {
			return
		}
	}
}

// studioPage asks a studio as its page does.
type studioPage struct{ base, token string }

func newStudioPage(url string) studioPage {
	base, token, _ := strings.Cut(url, "/#token=")
	return studioPage{base, token}
}

func (p studioPage) ask(t *testing.T, path string, body any) {
	t.Helper()
	data := testfile.Marshal(t, body)
	p.do(t, http.MethodPost, path, data, new(any))
}

func (p studioPage) see(t *testing.T, path string, to any) {
	t.Helper()
	p.do(t, http.MethodGet, path, nil, to)
}

func (p studioPage) do(t *testing.T, method, path string, body []byte, to any) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, p.base+path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+p.token)
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if err := json.NewDecoder(answer.Body).Decode(to); err != nil || answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", path, answer.Status, err)
	}
}
