//go:build slow

package command

import (
	"bytes"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
)

func TestTargetsTags(t *testing.T) {
	modelFolder, photos := headFor(t, "tags")
	disguise(t, photos)
	want := answerOf(t, square(t, 2), modelFolder)
	if !slices.Equal(want.Tags, []string{"high"}) || len(want.Scores) != 2 {
		t.Errorf("%+v", want)
	}
	if got := answerOf(t, square(t, 2), modelFolder, "--threshold", "1e-9"); !slices.Equal(got.Tags, []string{"high", "low"}) {
		t.Errorf("with a threshold: %+v", got)
	}
	table, notes, err := perform(predictCommand(), nil, modelFolder, photos, "--csv", "-", "--explain", t.TempDir())
	if err != nil || !strings.HasPrefix(table, "name,tags,score_high,score_low,") || !strings.Contains(notes, "mAP") {
		t.Errorf("%s%s%v", table, notes, err)
	}
	servesAndExports(t, modelFolder, `"task":"tags","classes":[],"tags":["high","low"]`, want)
	failsWith(t, fails(predictCommand(), modelFolder, photos, "--top", "2"), "--top does not apply to the task tags")
	failsWith(t, fails(fitHeadCommand(), modelFolder, photos, "--balance"), "--balance does not apply to the task tags") // which it has recognised
	succeeds(t, fails(predictCommand(), teacher, photos))

	s := exportOf(t, modelFolder, "--for", "tflite", "--precision", "float16", "--images", photos, "--rename", "low=tief", "--out", filepath.Join(t.TempDir(), "s.tflite"))
	if string(read(t, s.Labels)) != "high\ntief\n" || len(s.Thresholds) != 2 || s.Classes != nil || s.Score.Value < 0.9 || s.Reduced.Same != 1 {
		t.Errorf("%+v, %+v, %+v", s, s.Score, s.Reduced)
	}
	head, err := safetensors.Decode(read(t, filepath.Join(modelFolder, model.HeadFile)))
	if err != nil || head.Metadata["kind"] == "pupil head" || head.Metadata["classes"] != "" {
		t.Errorf("older builds would take the head for one of classes: %v, %v", head.Metadata, err)
	}
}

func TestTargetsNumber(t *testing.T) {
	model, photos := headFor(t, "number")
	want := answerOf(t, square(t, 2), model)
	if math.Abs(want.Value-2000) > 2000 || want.Range[0] > 2000.5 || want.Range[1] < 2000.5 {
		t.Errorf("%+v", want)
	}
	out := t.TempDir()
	_, notes, err := perform(predictCommand(), nil, model, photos, "--draw", out)
	if err != nil || !strings.Contains(notes, "no score, because the model has learned 19 images") {
		t.Errorf("%s%v", notes, err)
	}
	disguise(t, photos)
	if _, notes, err = perform(predictCommand(), nil, model, photos, "--draw", out); err != nil || !bytes.Contains(read(t, filepath.Join(out, "predicted.svg")), []byte("<circle")) {
		t.Errorf("%s%v", notes, err)
	}
	servesAndExports(t, model, `"task":"number","classes":[]`, want)
	failsWith(t, fails(predictCommand(), model, photos, "--threshold", "0.5"), "--threshold does not apply to the task number")
	failsWith(t, fails(predictCommand(), model, photos, "--explain", out), "this model's task is number")
	failsWith(t, fails(exportCommand(), model, "--rename", "0.5=a", "--out", filepath.Join(out, "s.onnx")), "--rename does not apply")

	other := squaresFor(t, "tags")
	succeeds(t, fails(predictCommand(), model, other))
	failsWith(t, fails(predictCommand(), model, other, "--labels", filepath.Join(other, "labels.csv")), "labels.csv")
	if s := exportOf(t, model, "--for", "onnxruntime", "--images", photos, "--out", filepath.Join(out, "s.onnx")); s.Labels != "" || s.Score.Value > 2000 {
		t.Errorf("%+v, %+v", s, s.Score)
	}
}

// disguise changes the checksums of a folder's images, by which a head knows them.
func disguise(t *testing.T, folder string) {
	names, err := filepath.Glob(filepath.Join(folder, "*.png"))
	succeeds(t, err)
	for _, name := range names {
		testfile.Write(t, name, append(read(t, name), 0))
	}
}
