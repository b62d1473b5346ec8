//go:build training

package testcluster_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
)

// TestRefit: where classes are small, the student learns the images that init held out, and no others. They measure only a network that has not seen them.
func TestRefit(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 30), testcluster.Build(t)
	at := func(name string) string { return filepath.Join(folder, name) }
	do := func(program, args string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program, strings.Fields(args)...)
		cmd.Dir = folder
		said, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", args, err, said)
		}
		return string(said)
	}
	same := func(a, b string) bool {
		return do(programs.Worker, "extract --output logits "+a+" few/test") == do(programs.Worker, "extract --output logits "+b+" few/test")
	}
	const (
		initJob = "init --minutes 0.1 --teacher none few/train "
		run     = "run job/job.yaml --set steps=40 --set student.width=0.25 --set checkpoint.every=6 --storage "
	)
	expect(t, do(programs.Coordinator, initJob+"job --start-from none"), "240 images for training", "60 held out for validation, and learned in the last steps")
	expect(t, do(programs.Coordinator, run+"one --workers 1"), "the student after step 32", "on 60 images")
	expect(t, do(programs.Coordinator, "audit --folder one --json"), `"exactly_once": true`, `"epochs": 4,`, `"refit_epochs": 2,`, `"held_out": 60,`)
	expect(t, do(programs.Worker, "classify one/student job/test"), "no score, because the model has learned 60 images")
	expect(t, do(programs.Worker, "export one/student --out one.onnx"), "of 60 held-out images", "after step 32")
	testfile.Read(t, at("one/student/novelty.safetensors"))
	testfile.Read(t, at("one/student/sites.safetensors"))
	expect(t, do(programs.Worker, "predict one/student few/test --min-precision 0.1"), "of 60 answers were that sure")

	do(programs.Coordinator, run+"plain --set dataset.refit=false --set steps=32")
	if !same("one/measured", "plain/student") || same("one/measured", "one/student") {
		t.Error("the measured network is not that of the same steps without held-out images, or the refit has changed nothing")
	}

	do(programs.Coordinator, run+"two --workers 2")
	for _, name := range []string{"checkpoints/00000040", "student", "measured", "summary.json", "trained.json", "raft"} {
		if err := os.RemoveAll(at("two/" + name)); err != nil {
			t.Fatal(err)
		}
	}
	do(programs.Coordinator, run+"two --workers 1 --resume")
	for _, name := range []string{"/student/model.safetensors", "/measured/model.safetensors", "/student/confidence.json"} {
		if string(testfile.Read(t, at("one"+name))) != string(testfile.Read(t, at("two"+name))) {
			t.Errorf("%s differs with two workers and a resume within the refit", name)
		}
	}

	// At this rate nothing is gained, so the run stalls with its fourth score.
	stalling := " --set student.init=" + at("plain/student") +
		" --set optimizer.learning_rate=1e-9 --set student.freeze_norms=true --set schedule.warmup=0 --set cooldown.patience=2 --set cooldown.every=2"
	expect(t, do(programs.Coordinator, run+"early --workers 2 --set cooldown.shared=true"+stalling), "the run ends after step 14 instead of 40", "step 14 of 14", "40 steps were planned", "the student after step 10")
	expect(t, do(programs.Coordinator, "audit --folder early --json"), `"exactly_once": true`, `"total_steps": 14`)
	expect(t, do(programs.Worker, "classify early/student job/test"), "no score, because the model has learned 60 images")

	do(programs.Coordinator, "data import few/test own")
	expect(t, do(programs.Coordinator, run+"other --set steps=32 --set cooldown.patience=1 --set cooldown.every=1 --set dataset.test="+at("own")), "not trained on dataset.test")
	if !same("other/student", "plain/student") {
		t.Error("the user's own test images have changed the student")
	}

	expect(t, do(programs.Coordinator, run+"again --set steps=2 --set student.init="+at("one/student")), "accuracy not known")
	expect(t, do(programs.Coordinator, initJob+"further --start-from one/student"), "starting from one/measured", "60 held out")
	expect(t, do(programs.Coordinator, initJob+"all --start-from one/student --hold-out 0"), "300 images for training", "none are held out")
}

// TestPrecisionAfterRefit: the threshold of --min-precision is measured before the refit, and holds for the delivered student on new images.
func TestPrecisionAfterRefit(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 30), testcluster.Build(t)
	runIn(t, folder, programs.Coordinator, "train few/train run --teacher none --minutes 0.1 --set steps=40 --start-from "+
		filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"))
	if bytes.Equal(testfile.Read(t, filepath.Join(folder, "run/measured/model.safetensors")), testfile.Read(t, filepath.Join(folder, "run/student/model.safetensors"))) {
		t.Fatal("the refit has changed nothing")
	}
	labelled := filepath.Join(clothes(t, 100), "few/train") // has the images of many under the same names
	for _, asked := range []float64{0.85, 0.9} {
		sorted := t.TempDir()
		runIn(t, folder, programs.Worker, fmt.Sprint("predict run/student many --sort ", sorted, " --min-precision ", asked))
		sure, _ := fs.Glob(os.DirFS(sorted), "[0-9]/*.*")
		right := 0
		for _, file := range sure {
			if _, err := os.Stat(filepath.Join(labelled, file)); err == nil {
				right++
			}
		}
		if len(sure) < 200 || float64(right)/float64(len(sure)) < asked-0.05 { // 60 held-out images fix it no closer
			t.Errorf("--min-precision %v: %d of %d sure answers are right", asked, right, len(sure))
		}
	}
}

// TestStoredFeatures: a student learns the features that the teacher's head was fitted to, also in the refit, with the same weights from one worker or two.
func TestStoredFeatures(t *testing.T) {
	t.Parallel()
	folder := clothes(t, 30)
	cmd := exec.CommandContext(t.Context(), testcluster.Build(t).Coordinator, "init", "few/train", "job", "--unlabelled", "many",
		"--teacher", filepath.Join(testcluster.Root(), "deploy", "examples", "fashion-teacher"), "--start-from", "none")
	cmd.Dir = folder
	if said, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(said), "learned in the last steps") {
		t.Fatalf("%v\n%s", err, said)
	}
	run := func(workers string) testcluster.Summary {
		return testcluster.Run(t, filepath.Join(folder, "job", "job.yaml"), "--set", "epochs=5", "--set", "student.width=0.25", "--set", "teacher.once=true",
			"--set", "loss=[{name: kl}, {name: prior_mutual_information}]", "--workers", workers, "--storage", filepath.Join(folder, "run"+workers))
	}
	one, two := run("1"), run("2")
	if one.WeightsSHA256 != two.WeightsSHA256 || one.Classifier.Accuracy < 0.55 || one.MutualInformation < 0.01 {
		t.Errorf("with one worker %+v\nwith two %+v", one, two)
	}
}

// TestStoredFeaturesWithoutHead: teacher.once needs no head, and gives the same weights from one worker or two.
func TestStoredFeaturesWithoutHead(t *testing.T) {
	t.Parallel()
	run := func(workers string) testcluster.Summary {
		return testcluster.Run(t, demo, short(t, 20, "--set", "teacher.once=true", "--set", "dataset.train=fashion-mnist/test", "--workers", workers)...)
	}
	if one, two := run("1"), run("2"); one.WeightsSHA256 != two.WeightsSHA256 || one.MutualInformation <= 0 {
		t.Errorf("with one worker %+v\nwith two %+v", one, two)
	}
}

// TestSolvedLayer: the last layer is the same with any workers and after a resume, and only the finished student's has learned the held-out images.
func TestSolvedLayer(t *testing.T) {
	t.Parallel()
	folder, programs := clothes(t, 30), testcluster.Build(t)
	weights := func(student string) []byte {
		return testfile.Read(t, filepath.Join(folder, student, "model.safetensors"))
	}
	logits := func(student string) string {
		return string(runIn(t, folder, programs.Worker, "extract --output logits "+student+" few/test"))
	}
	const run = "run job/job.yaml --set steps=40 --set student.width=0.25 --set checkpoint.every=6 --set student.solve=1000 --storage "
	runIn(t, folder, programs.Coordinator, "init --minutes 0.1 --teacher none few/train job --start-from none")
	runIn(t, folder, programs.Coordinator, run+"one")
	runIn(t, folder, programs.Coordinator, run+"two --workers 2")
	for _, name := range []string{"student", "measured", "summary.json", "trained.json", "raft"} {
		if err := os.RemoveAll(filepath.Join(folder, "two", name)); err != nil {
			t.Fatal(err)
		}
	}
	runIn(t, folder, programs.Coordinator, run+"two --threads 1 --resume")
	if !bytes.Equal(weights("one/student"), weights("two/student")) || !bytes.Equal(weights("one/measured"), weights("two/measured")) {
		t.Error("the students differ with two workers and a resume after the last step")
	}
	runIn(t, folder, programs.Coordinator, run+"plain --set dataset.refit=false --set steps=32")
	runIn(t, folder, programs.Coordinator, run+"unsolved --set student.solve=0")
	if logits("one/measured") != logits("plain/student") || logits("one/student") == logits("unsolved/student") {
		t.Error("the measured network has learned held-out images, or student.solve has changed nothing")
	}
}
