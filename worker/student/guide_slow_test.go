//go:build slow && !race

package student_test

import (
	"bufio"
	"bytes"
	"image"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/worker/student"
)

// guideModule writes the programs of the guide into a module outside the checkout. Each has the folder that its first comment names.
func guideModule(t *testing.T) (folder, guide string) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	folder, guide = t.TempDir(), string(testfile.Read(t, filepath.Join(root, "docs", "go.md")))
	for _, program := range regexp.MustCompile("(?s)```go\n(// (\\w+) [^\n]*\npackage main\n.*?)```").FindAllStringSubmatch(guide, -1) {
		testfile.Write(t, filepath.Join(folder, strings.ToLower(program[2]), "main.go"), []byte(program[1]))
	}
	for _, command := range regexp.MustCompile(`(?m)^    go (mod (?:init|edit) .*)`).FindAllStringSubmatch(guide, -1) {
		args := strings.Fields(command[1])
		args[len(args)-1] = strings.Replace(args[len(args)-1], "../pupil", root, 1)
		run(t, folder, nil, "go", args...)
	}
	testfile.Write(t, filepath.Join(folder, "go.sum"), testfile.Read(t, filepath.Join(root, "go.sum"))) // in place of go mod tidy, which downloads
	for _, model := range []string{"breeds", "service/model"} {
		if err := os.CopyFS(filepath.Join(folder, model), os.DirFS(clothes)); err != nil {
			t.Fatal(err)
		}
	}
	return folder, guide
}

func TestGuide(t *testing.T) {
	folder, guide := guideModule(t)
	photo, bin := testfile.PNG(t, trousers(image.Point{})), filepath.Join(folder, "bin")
	testfile.Write(t, filepath.Join(folder, "new.jpg"), photo)
	run(t, folder, nil, "go", "build", "-mod=mod", "-o", bin+"/", "./...")
	if out := run(t, folder, nil, filepath.Join(bin, "classify"), "breeds", "new.jpg"); !strings.HasPrefix(out, "Trouser 0.") {
		t.Errorf("classify prints %q", out)
	}
	for _, name := range []string{"distil", "sum"} {
		if out := run(t, folder, nil, filepath.Join(bin, name)); !strings.Contains(guide, "It prints `"+strings.TrimSpace(out)+"`") {
			t.Errorf("%s prints %q, which the guide does not say", name, out)
		}
	}
	askService(t, filepath.Join(bin, "service"), photo)
	for _, platform := range platforms {
		run(t, folder, platform, "go", "build", "-o", "small", "./classify")
		if size := len(testfile.Read(t, filepath.Join(folder, "small"))); size >= 15e6 {
			t.Errorf("%s: the program has %d bytes", platform[0], size)
		}
	}
}

// askService starts the guide's service on a free port of this machine, and sends it a good and a bad image.
func askService(t *testing.T, program string, photo []byte) {
	cmd := exec.CommandContext(t.Context(), program, "127.0.0.1:0")
	cmd.Dir = t.TempDir() // It has its model within.
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	line, err := bufio.NewReader(out).ReadString('\n')
	address, listens := strings.CutPrefix(strings.TrimSpace(line), "listening on 127.0.0.1:")
	if !listens {
		t.Fatalf("the service prints %q, %v", line, err)
	}
	for status, body := range map[int][]byte{http.StatusOK: photo, http.StatusBadRequest: []byte("text")} {
		response, err := http.Post("http://127.0.0.1:"+address+"/predict", "", bytes.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(response.Body)
		if response.Body.Close(); err != nil || response.StatusCode != status {
			t.Fatalf("%s: %s, %v", response.Status, data, err)
		}
		if status == http.StatusOK {
			var answer student.Answer
			if testfile.JSON(t, data, &answer); len(answer.Classes) == 0 || answer.Classes[0].Class != "Trouser" {
				t.Errorf("the service answers %s", data)
			}
		}
	}
}
