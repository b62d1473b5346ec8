//go:build training

package testcluster_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/tools/testcluster"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testscene"
	"pupil/worker/export/exporter"
)

// writeBudgetInputs returns a folder with a network to cut, and with images that have classes or boxes.
func writeBudgetInputs(t *testing.T) string {
	folder := t.TempDir()
	testfile.Copy(t, folder+"/start", "../../../deploy/examples/fashion-teacher")
	for i := range 80 {
		view := testscene.View{Scene: i, Zoom: []float64{0.3, 2}[i%2]}.PNG(t)
		testfile.Write(t, fmt.Sprintf("%s/classes/%s/%s/%d.png", folder, []string{"train", "test"}[i/60], []string{"far", "near"}[i%2], i), view)
		if boxes := folder + []string{"/boxes", "/more"}[i/8%2]; i < 16 {
			testfile.Write(t, fmt.Sprintf("%s/images/%d.png", boxes, i), view)
			testfile.Write(t, fmt.Sprintf("%s/labels/%d.txt", boxes, i), []byte("0 0.5 0.5 0.6 0.6\n"))
			testfile.Write(t, boxes+"/classes.txt", []byte("patch\n"))
		}
	}
	return folder
}

// exportWithin exports a run's student for a microcontroller, and compares the file with a budget and with what the run has said.
func exportWithin(t *testing.T, folder string, run evaluate.Summary, flash, ram int) (file exporter.Summary) {
	t.Helper()
	testfile.JSON(t, runIn(t, folder, testcluster.Build(t).Worker, "export "+run.Student+" --for micro --out model --json"), &file)
	bytes, said := len(testfile.Read(t, folder+"/model/model.tflite")), run.Costs.Student
	if bytes > said.Flash || said.Flash > flash || 3*bytes < 2*flash || file.Arena > said.RAM || said.RAM > ram {
		t.Errorf("the file has %d bytes and an arena of %d; the run says %+v", bytes, file.Arena, said)
	}
	return file
}

// TestClassifierWithinABudget: the least budget that a refusal names is enough, the run's accuracy is the file's, and two workers give the same student.
// With a new class, it is trained afresh as a student for a chip.
func TestClassifierWithinABudget(t *testing.T) {
	t.Parallel()
	folder, programs := writeBudgetInputs(t), testcluster.Build(t)
	const train = "train classes out --start-from start --teacher none --minutes 0.1 --set steps=20 --json "
	refused := exec.CommandContext(t.Context(), programs.Coordinator, strings.Fields(train+"--flash 1kB --ram 1kB")...)
	refused.Dir = folder
	said, _ := refused.CombinedOutput()
	least := string(regexp.MustCompile(`--flash \d+kB --ram \d+kB`).Find(said))
	var flash, ram int
	if _, err := fmt.Sscanf(least, "--flash %dkB --ram %dkB", &flash, &ram); err != nil || refused.ProcessState.ExitCode() != 2 {
		t.Fatalf("%v: %s", refused.ProcessState, said)
	}
	var one, two evaluate.Summary
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, train+least), &one)
	if file := exportWithin(t, folder, one, 1000*flash, 1000*ram); *file.Accuracy != *one.Classifier.Accuracy || *file.Accuracy < 0.8 {
		t.Errorf("the file has the accuracy %v, and the run %v", *file.Accuracy, *one.Classifier.Accuracy)
	}
	testfile.JSON(t, runIn(t, folder, programs.Coordinator, "run out/job/job.yaml --storage two --workers 2 --set steps=20 --json"), &two)
	if one.WeightsSHA256 != two.WeightsSHA256 {
		t.Errorf("the weights of one worker are %s, and of two %s", one.WeightsSHA256, two.WeightsSHA256)
	}

	for i := range 20 {
		testfile.Write(t, fmt.Sprintf("%s/added/middle/%d.png", folder, i), testscene.View{Scene: 100 + i, Zoom: 1}.PNG(t))
	}
	runIn(t, folder, programs.Coordinator, "update out added next --minutes 0.5 --set steps=4")
	expect(t, string(testfile.Read(t, folder+"/next/job/job.yaml")), `origin: \w{64}`, `relative: true`, `integer: 0\.\d`)
}

// TestBudgetOfAnESP32S3: the limit holds with that chip's scratch buffers.
func TestBudgetOfAnESP32S3(t *testing.T) {
	t.Parallel()
	const train = "train classes out --start-from start --teacher none --minutes 0.1 --set steps=4 --json --ram 60kB --chip esp32-s3"
	folder, programs := writeBudgetInputs(t), testcluster.Build(t)
	runIn(t, folder, programs.Coordinator, train)
	var file exporter.Summary
	testfile.JSON(t, runIn(t, folder, programs.Worker, "export out/student --for micro --out model --json"), &file)
	if file.ESP32S3Arena > 60_000 || file.ESP32S3Arena < 40_000 || file.Arena >= file.ESP32S3Arena {
		t.Errorf("the arena has %d bytes, and %d with the reference kernels", file.ESP32S3Arena, file.Arena)
	}
}

// TestDetectorWithinABudget: a cut backbone gets a decoder, and an update keeps the student an integer network of that size, also without its run.
func TestDetectorWithinABudget(t *testing.T) {
	t.Parallel()
	folder, programs := writeBudgetInputs(t), testcluster.Build(t)
	const short = " --assume intended --teacher none --set steps=4 --json"
	runIn(t, folder, programs.Coordinator, "train boxes out --start-from start --flash 80kB --ram 130kB --minutes 0.1"+short)
	testfile.Copy(t, folder+"/alone", folder+"/out/student")
	for _, from := range []string{"out", "alone"} {
		var updated evaluate.Summary
		testfile.JSON(t, runIn(t, folder, programs.Coordinator, "update "+from+" more"+short), &updated)
		exportWithin(t, folder, updated, 80_000, 130_000)
	}
}
