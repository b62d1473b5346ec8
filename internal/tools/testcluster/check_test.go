//go:build integration

package testcluster_test

import (
	"bytes"
	"fmt"
	"image"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan/check"
	"pupil/internal/learn/review"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testscene"
)

// messyImages makes a folder with photos/ in it, which has a fault of each kind that pixels show.
func messyImages(t *testing.T) string {
	folder := t.TempDir()
	write := func(name string, data []byte) { testfile.Write(t, filepath.Join(folder, "photos", name), data) }
	for i := range 24 {
		write(fmt.Sprintf("train/%s/%c.png", []string{"cat", "dog"}[i%2], 'a'+i), testscene.View{Scene: i}.PNG(t))
	}
	for i := range 4 {
		write(fmt.Sprintf("train/loose-%c.png", 'a'+i), testscene.View{Scene: 30 + i}.PNG(t))
	}
	write("Testing/dog/copy.png", testscene.View{Scene: 0, Side: 96}.PNG(t))
	write("train/dog/x&amp;'y.png", testfile.PNG(t, image.NewGray(image.Rect(0, 0, 64, 64))))
	write("train/dog/cut.png", testscene.View{}.PNG(t)[:200])
	return folder
}

func checkIn(t *testing.T, folder string, hub *testhub.Hub, args ...string) (out, said string, code int) {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, append([]string{"check"}, args...)...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = folder, append(os.Environ(), hub.Environment()...), &stdout, &stderr
	if err := cmd.Run(); cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return stdout.String(), stderr.String(), cmd.ProcessState.ExitCode()
}

// TestCheck: with the default model, a named one or none, check finds the same faults of pixels, and says what it has used.
func TestCheck(t *testing.T) {
	t.Parallel()
	folder, model, hub := messyImages(t), testmodel.Folder(t, "dinov2"), testhub.New(t)
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "model.safetensors"} {
		files[name] = testfile.Read(t, filepath.Join(model, name))
	}
	hub.Publish("facebook/dinov2-small", testhub.Model{Files: files})
	for used, c := range map[string]struct {
		hub  *testhub.Hub
		args []string
	}{check.DefaultModel: {hub, nil}, model: {testhub.New(t), []string{"--model", model}}, "": {testhub.New(t), nil}} {
		out, said, code := checkIn(t, folder, c.hub, append(c.args, "photos/", "--json", "--next", "3")...)
		if code != 0 || strings.Contains(said, "only pixels") != (used == "") {
			t.Fatalf("model %q: exit code %d\n%s", used, code, said)
		}
		var r check.Result
		testfile.JSON(t, []byte(out), &r)
		copies, poor, next := r.Of(review.Duplicate), r.Of(review.Quality), r.Of(review.Next)
		if r.Model != used || r.Pictures != 30 || r.Unlabelled != 4 || r.Leaked != 1 || (r.Accuracy == nil) != (used == "") ||
			len(copies) != 1 || fmt.Sprint(copies[0].Files) != "[train/cat/a.png Testing/dog/copy.png]" || !copies[0].Leak || !copies[0].Conflict ||
			len(poor) != 2 || poor[0].Files[0] != "train/dog/cut.png" || poor[1].Reason != "black" ||
			len(next) != 3 || !strings.HasPrefix(next[0].Files[0], "train/loose-") {
			t.Errorf("model %q:\n%s", used, out)
		}
	}
}

func TestCheckPage(t *testing.T) {
	t.Parallel()
	folder := messyImages(t)
	out, said, code := checkIn(t, filepath.Join(folder, "photos", "train"), testhub.New(t), ".", "--model", "none", "--html", "../../report.html")
	if code != 0 || !strings.Contains(out, "2 images of poor quality: dog/cut.png") {
		t.Fatalf("exit code %d\n%s%s", code, out, said)
	}
	page := string(testfile.Read(t, filepath.Join(folder, "report.html")))
	if !strings.Contains(page, "<code>dog/x&amp;amp;&#39;y.png</code>") || strings.Count(page, `src="data:image/jpeg;base64,`) != 1 || strings.Count(page, "src=") != 1 {
		t.Errorf("%s", page)
	}
}

func TestCheckRefuses(t *testing.T) {
	t.Parallel()
	folder, hub := messyImages(t), testhub.New(t)
	testfile.Write(t, filepath.Join(folder, "broken", "a.png"), testscene.View{}.PNG(t)[:200])
	for want, args := range map[string][]string{
		"nowhere":              {"nowhere"},
		"a.png cannot be read": {"broken", "--model", "none"},
		"--next is -1":         {"photos", "--next", "-1"},
		"ends in .html":        {"photos", "--html", "photos/train/cat/a.png"},
		"a folder that exists": {"photos", "--html", "nowhere/report.html"},
		"--model: ":            {"photos", "--model", "hf://nobody/nothing"},
		"not a multiple":       {"photos", "--model", testmodel.Folder(t, "dinov2"), "--size", "33"},
	} {
		if out, said, code := checkIn(t, folder, hub, args...); code != 2 || out != "" || !strings.Contains(said, want) {
			t.Errorf("%v: exit code %d\n%s%s", args, code, out, said)
		}
	}
}
