//go:build integration

package testcluster_test

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/coordinator/plan"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testlimit"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/testscene"
)

// TestSpecimensOfCascade: a cascade's run resumes to the release's weights. An update keeps its settings, and uses the features of its unsure images,
// also after the studio has arranged them.
func TestSpecimensOfCascade(t *testing.T) {
	t.Parallel()
	b, more := testcluster.Build(t).With(genericKernels), filepath.Join(copyOf(t, "da100cd"), "more")
	for _, unsure := range []string{"unsure", "arranged"} {
		var s struct {
			evaluate.Summary
			Init plan.Result
		}
		testfile.JSON(t, in(t, b, more, "coordinator", "update", "cascade", unsure, "from-"+unsure, "--set", "steps=3", "--json"), &s)
		if s.Choice.Chosen != job.BestCascade || s.Init.OldTeacherShare == nil || s.Init.Update.New == 0 || s.Init.Look.Cached < s.Init.Update.New {
			t.Errorf("the update from %s has %+v, %+v and %+v", unsure, s.Choice, s.Init.Update, s.Init.Look)
		}
		expect(t, string(testfile.Read(t, filepath.Join(more, "from-"+unsure, "job", "job.yaml"))), `flip: 0 `, `max_mb: 5`, `kept/features.npy`)
	}
	var then, now testcluster.Summary
	testfile.JSON(t, testfile.Read(t, filepath.Join(more, "updated", "summary.json")), &then)
	testfile.JSON(t, in(t, b, more, "coordinator", "run", "updated/job/job.yaml", "--storage", "again", "--json"), &now)
	if now.WeightsSHA256 != then.WeightsSHA256 {
		t.Errorf("the job with kept features gives the weights %s, and gave %s", now.WeightsSHA256, then.WeightsSHA256)
	}
	in(t, b, more, "coordinator", "init", "unsure", "unlabelled", "--start-from", "cascade/student", "--teacher", "cascade/job/teacher") // cannot keep --best
	trainResumes(t, b, more, "cascade", "")
}

// TestSpecimenOfCloseUps: a detector for Frigate, which has beaten its start, resumes to the release's weights.
func TestSpecimenOfCloseUps(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(copyOf(t, "da100cd"), "more", "detector")
	resumes(t, testcluster.Build(t), folder)
	expect(t, string(testfile.Read(t, filepath.Join(folder, "run", "summary.json"))), `"start_score"`) // so the weights are not merely the start's
}

// writeMoreOfDa100cd has that release's programs fill the folder "more".
func writeMoreOfDa100cd(t *testing.T, b testcluster.Binaries, more string) {
	do := func(folder, command string) { in(t, b, folder, strings.Fields(command)...) }
	inputs := t.TempDir()
	for i := range 48 { // a cascade needs 20 held-out images
		view := testscene.View{Scene: i % 3, X: 0.002 * float64(i), Side: 28}
		testfile.Write(t, filepath.Join(inputs, "pictures", []string{"train", "val"}[i%2], fmt.Sprint("scene-", view.Scene), fmt.Sprint(i, ".png")), view.PNG(t))
	}
	writeShapes(t, inputs, "boxes", 6, 4)
	testfile.Copy(t, filepath.Join(more, "new"), filepath.Join(inputs, "many"))

	do(more, "coordinator train "+filepath.Join(inputs, "pictures")+" cascade --teacher "+testmodel.Folder(t, "dinov2")+" --start-from ../teacher"+
		" --best=cascade --max-mb 5 --matters orientation --minutes 0.5"+
		" --set steps=30 --set batch=8 --set lanes=1 --set checkpoint.every=28 --set checkpoint.keep=2 --set evaluate.exemplars=0")
	do(more, "worker predict cascade/best new --teacher-share 1 --keep-unsure unsure")
	do(more, "coordinator update cascade unsure updated --set steps=3")
	arrange(t, b, testfile.Copy(t, filepath.Join(more, "arranged"), filepath.Join(more, "unsure")))

	detector := filepath.Join(more, "detector")
	testfile.Write(t, filepath.Join(detector, "spotter.onnx"), testonnx.Spotter(8))
	testfile.Copy(t, filepath.Join(detector, "start"), filepath.Join(specimens, "836ba2b", "more", "yolox", "run", "student"))
	testfile.Write(t, filepath.Join(detector, "job.yaml"), []byte(`name: detector
task: boxes
dataset: { train: train, test: test }
teacher: { model: spotter.onnx, head: { fit: true, prompt: '{}', descriptions: square=1, detect: true, trained: true, native: true } }
student: { architecture: yolox_nano, width: 0.125, size: 64, resize: 64, decoder: 32, init: start, compare_start: test, letterbox: 2 }
views: { mosaic: 0.25, mosaic_stop: 0.25, close_up: 0.25 }
batch: 4
lanes: 1
steps: 8
collapse: { used_classes: 0 }
optimizer: { name: adamw, learning_rate: 0.003 }
loss: [{ name: pseudo_labels, confidence: 0.5 }]
checkpoint: { every: 5, keep: 2 }
`))
	do(detector, "coordinator data import "+filepath.Join(inputs, "few")+" test")
	do(detector, "coordinator data import ../new train --task boxes --classes disc,square")
	do(detector, "coordinator run job.yaml --storage run")
	do(detector, "worker export run/student --for yolo --out yolo.onnx")

	for _, pattern := range []string{
		"*/raft", "*/logs", "*/train.l*", "cascade/*.png", "cascade/checkpoints/00000030", "updated/*.png", "updated/checkpoints",
		"arranged/address.json", "arranged/studio.lock", "arranged/cache",
		"detector/run/raft", "detector/run/logs", "detector/run/*.png", "detector/run/checkpoints/00000008",
	} {
		paths, _ := filepath.Glob(filepath.Join(more, pattern))
		for _, path := range paths {
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// arrange opens a folder of unsure images in the studio, and moves the first one into a class.
func arrange(t *testing.T, b testcluster.Binaries, folder string) {
	cmd := b.Command(testlimit.For(t, "the studio's address"), b.Coordinator, "studio", folder, "--no-open",
		"--teacher", filepath.Join(folder, "..", "cascade", "job", "teacher"), "--start-from", "none", "--reader", "none", "--detector", "none")
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	_, _ = bufio.NewReader(out).ReadString('\n') // it has opened the folder
	_ = cmd.Process.Signal(os.Interrupt)
	_ = cmd.Wait()
	images, _ := filepath.Glob(filepath.Join(folder, "pictures", "unlabelled", "*.png"))
	if len(images) == 0 {
		t.Fatal("the studio has not arranged the images")
	}
	if err := os.Rename(images[0], filepath.Join(folder, "pictures", "scene-0", filepath.Base(images[0]))); err != nil {
		t.Fatal(err)
	}
}
