//go:build guides

package testcluster_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"pupil/internal/learn/featurecache"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/stock"
)

// TestGuides runs the commands of the guides as a reader would, with the real models, and compares their output with the samples that the pages show.
// The images are a few of the example's clothes; [reader.adapt] has the other differences.
func TestGuides(t *testing.T) {
	t.Parallel()
	download(t, stock.DINOv2, stock.SigLIP, stock.OWLViT, stock.Students[0], stock.ForChips[0])
	r := newReader(t)
	for _, page := range guides {
		if page == "docs/check.md" {
			plantFaults(t, filepath.Join(r.folder, "photos"))
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			steps := stepsOf(string(testfile.Read(t, filepath.Join(testcluster.Root(), page))))
			r.run(t, steps)
			for _, s := range steps {
				if err := s.check(r.outputs[s.commands]); err != nil {
					t.Error(err)
				}
			}
		})
	}

	// The files that the guides promise.
	for _, file := range []string{
		"few-cats/job/caught.png", "named/job/caught.png", "report.html", "model.tflite", "labelmap.txt", "page/index.html", "student.onnx", "grader/predicted.svg",
		"spots/job/labels.png", "out/new.png", "finder/job/caught.png", "counter/predicted.png", "guessed/new.txt",
	} {
		if _, err := os.Stat(filepath.Join(r.folder, file)); err != nil {
			t.Error(err)
		}
	}
}

// A reader follows guides, each in a new shell.
type reader struct {
	folder      string // the quick start's, in a stand-in for the repository
	environment []string
	outputs     map[string]string // by the commands of the steps that have run
}

func newReader(t *testing.T) *reader {
	root, bin := t.TempDir(), filepath.Dir(testcluster.Build(t).Worker)
	for name, target := range map[string]string{"deploy": filepath.Join(testcluster.Root(), "deploy"), "bin": bin} {
		if err := os.Symlink(target, filepath.Join(root, name)); err != nil {
			t.Fatal(err)
		}
	}
	r := &reader{folder: filepath.Join(root, "quick"), outputs: map[string]string{}}
	r.environment = append(slices.Clone(withHub), "PATH="+bin+":"+os.Getenv("PATH"), featurecache.FolderVariable+"="+t.TempDir())
	writeImages(t, r.folder)
	writeShapes(t, filepath.Join(r.folder, "lesions"), "masks", 3, 3)
	writeShapes(t, filepath.Join(r.folder, "cells"), "boxes", 3, 3)
	writeShapes(t, filepath.Join(r.folder, "drawn"), "boxes", 0, 3)
	return r
}

// adapt makes the commands of a guide fit for a test.
func (r *reader) adapt(commands string) string {
	for _, change := range [][2]string{
		{`make build`, "cd .."}, // the programs are built, and the shell starts in the quick start's folder
		{`photos && (tar .*) photos\nmv photos(.*) new`, "all && $1 all\nmv all$2 other"}, // the reader has images already
		{`Bengal,Birman,Persian --about '.*'`, "Bag,Sneaker,Trouser --about clothes"},
		{`garden/(.*)'raccoon,cat'`, "drawn/many${1}'raccoon=red circle'"},
		{`--minutes [\d.]+`, "--minutes 10"},           // so that a slow machine makes the same choices
		{`job\.yaml|pupil train`, "$0 --set epochs=2"}, // and yet is done soon
	} {
		commands = regexp.MustCompile(change[0]).ReplaceAllString(commands, change[1])
	}
	return commands
}

// run runs the steps that no earlier guide had, and records their output.
func (r *reader) run(t *testing.T, steps []step) {
	const separator = "--- end of a step ---"
	steps = slices.DeleteFunc(slices.Clone(steps), func(s step) bool { _, ran := r.outputs[s.commands]; return ran })
	script := "set -eu\n"
	for _, s := range steps {
		script += r.adapt(s.commands) + "echo " + separator + "\n"
	}
	var output bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = r.folder, r.environment, &output, &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // so that background processes can be stopped if the script fails
	cmd.WaitDelay = 10 * time.Second
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	if err := cmd.Wait(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, script, &output)
	}
	outputs := strings.Split(output.String(), separator+"\n")
	for i, s := range steps {
		r.outputs[s.commands] = outputs[i]
	}
}

// plantFaults adds a wrong label and a duplicate to each class, and a series of six drawings to the first.
func plantFaults(t *testing.T, photos string) {
	classes, _ := filepath.Glob(filepath.Join(photos, "*"))
	for i, class := range classes {
		images, _ := filepath.Glob(filepath.Join(class, "*"))
		testfile.Write(t, filepath.Join(class, "copy.png"), testfile.Read(t, images[0]))
		if err := os.Rename(images[1], filepath.Join(classes[(i+1)%len(classes)], "wrong.png")); err != nil {
			t.Fatal(err)
		}
	}
	drawn := t.TempDir()
	writeShapes(t, drawn, "boxes", 0, 6)
	for i := range 6 {
		name := fmt.Sprint(i, ".png")
		testfile.Write(t, filepath.Join(classes[0], "frame"+name), testfile.Read(t, filepath.Join(drawn, "many", name)))
	}
}
