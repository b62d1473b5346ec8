//go:build browser

package testcluster_test

import (
	"bytes"
	"encoding/json"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/argument"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// served starts worker serve and returns its URL. stop ends it as Ctrl-C does, and wants it to end well.
func served(t *testing.T, args ...string) (url string, stop func()) {
	t.Helper()
	return servedBy(t, testcluster.Build(t).Worker, args...)
}

// TestStudentOnAPage drops an image on the page of worker serve in Debian's Chromium.
func TestStudentOnAPage(t *testing.T) {
	t.Parallel()
	modules, browser := script(t, "node"), script(t, "browser")
	root := testcluster.Root()
	test := filepath.Join(root, "deploy/examples/fashion-mnist/test")
	folder := t.TempDir()
	people := filepath.Join(folder, "clothes.gallery")
	teacher := filepath.Join(root, "deploy/examples/fashion-teacher")
	worker(t, "enroll", teacher, test, "--gallery", people, "--false-accept", "0.2")

	set, err := argument.Open(t.Context(), []string{test}, nil)
	if err != nil {
		t.Fatal(err)
	}
	image, broken, class := filepath.Join(folder, "image.png"), filepath.Join(folder, "broken.png"), ""
	for item, err := range set.All(t.Context()) {
		if err != nil {
			t.Fatal(err)
		}
		data, err := item.Read(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		testfile.Write(t, image, data)
		testfile.Write(t, broken, data[:len(data)/2])
		class = set.Classes[item.Label]
		break
	}
	url, stop := served(t, teacher, "--gallery", people)
	img := filepath.Join(folder, "page.png")
	cmd := exec.CommandContext(t.Context(), "node", filepath.Join(root, "internal/tools/testcluster/testdata/page.js"), modules, browser, url,
		image, broken, img)
	var messages bytes.Buffer
	cmd.Stderr = &messages
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("the browser: %v\n%s", err, messages.String())
	}
	stop()
	var said struct {
		Errors, Elsewhere, Headings, Rows []string
		About, Error                      string
		Width                             int
	}
	if err := json.Unmarshal(out, &said); err != nil {
		t.Fatalf("%s: %v", out, err)
	}
	if len(said.Errors)+len(said.Elsewhere) > 0 {
		t.Errorf("errors %q, requests to others %q", said.Errors, said.Elsewhere)
	}
	if said.About != "resnet10_cifar, 128 features, 10 classes, 10 identities" || said.Width != 28 {
		t.Errorf("it says %q of an image %d wide", said.About, said.Width)
	}
	if len(said.Headings) != 2 || said.Headings[0] != class || said.Headings[1] != class || len(said.Rows) != 10 || !slices.Contains(said.Rows, class) {
		t.Errorf("the answer to %s: %q, %q", class, said.Headings, said.Rows)
	}
	if !strings.Contains(said.Error, "decode PNG image") {
		t.Errorf("of half an image it says %q", said.Error)
	}
	f, err := os.Open(img)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if c, err := png.DecodeConfig(f); err != nil || c.Width < 400 {
		t.Errorf("the screenshot: %+v, %v", c, err)
	}
}
