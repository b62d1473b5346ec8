//go:build training

package testcluster_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/evaluate"
	"pupil/internal/learn/cascade"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// swatches writes so many noisy images for each of two colours, which no size can confuse.
func swatches(t *testing.T, folder string, each int, seed uint64) {
	const side = 24
	r := random.New(random.PurposeTest, seed)
	for i := range 2 * each {
		img := image.NewRGBA(image.Rect(0, 0, side, side))
		for at := range side * side {
			img.SetRGBA(at%side, at/side, color.RGBA{uint8(r.IntN(100) + 150*(i%2)), uint8(r.IntN(200)), uint8(r.IntN(100) + 150*(1-i%2)), 255})
		}
		testfile.Write(t, filepath.Join(folder, []string{"blue", "red"}[i%2], fmt.Sprint(i, ".png")), testfile.PNG(t, img))
	}
}

// TestEasyImagesGetFewerPixels: the chosen size and the quick student are the same with any workers and after a resume.
func TestEasyImagesGetFewerPixels(t *testing.T) {
	t.Parallel()
	folder, programs := t.TempDir(), testcluster.Build(t)
	swatches(t, filepath.Join(folder, "all", "train"), 40, 1)
	swatches(t, filepath.Join(folder, "all", "test"), 60, 2)
	swatches(t, filepath.Join(folder, "more"), 20, 3)
	read := func(name string) []byte { return testfile.Read(t, filepath.Join(folder, name)) }
	run := "run job/job.yaml"
	for setting := range strings.FieldsSeq("steps=24 batch=16 lanes=2 checkpoint.every=6 student.architecture=mobilenet_v3_small student.width=0.5 student.size=192 " +
		"student.train_size=160 student.half_every=4 student.choose_size=true student.solve=100 evaluate.quick_student=true") {
		run += " --set " + setting
	}
	runIn(t, folder, programs.Coordinator, "init --minutes 0.1 --teacher none --start-from none all job")
	said := runIn(t, folder, programs.Coordinator, run+" --storage one")
	var summary evaluate.Summary
	var config nn.ModelConfig
	testfile.JSON(t, read("one/summary.json"), &summary)
	testfile.JSON(t, read("one/student/config.json"), &config)
	if config.Size != 160 || summary.ChosenSize != 160 || !bytes.Contains(said, []byte("160 x 160 pixels")) {
		t.Fatalf("the student has %d pixels, and the summary says %d:\n%s", config.Size, summary.ChosenSize, said)
	}

	runIn(t, folder, programs.Coordinator, run+" --storage two --workers 2")
	for _, name := range []string{"student", cascade.QuickFile, "summary.json", "trained.json", "raft"} {
		if err := os.RemoveAll(filepath.Join(folder, "two", name)); err != nil {
			t.Fatal(err)
		}
	}
	runIn(t, folder, programs.Coordinator, run+" --storage two --threads 1 --resume")
	for _, name := range []string{"student/model.safetensors", cascade.QuickFile} {
		if !bytes.Equal(read("one/"+name), read("two/"+name)) {
			t.Errorf("%s differs with two workers and a resume after the last step", name)
		}
	}
	if answers := runIn(t, folder, programs.Worker, "predict one more --json"); !bytes.Contains(answers, []byte(`"answered_by":"quick"`)) {
		t.Errorf("the quick student answers nothing:\n%s", answers)
	}
}
