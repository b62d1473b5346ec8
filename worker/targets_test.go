package main

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/task"
	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
	"pupil/worker/student"
)

// answer is a prediction for tags or a number.
type answer struct {
	Tags   []string
	Scores map[string]float64
	Value  float64
	Range  [2]float64
}

// squaresFor is a folder of squares, with a table of their tags or of their positions in thousandths.
func squaresFor(t *testing.T, name string) string {
	files, table := map[string][]byte{}, "file,"+map[string]string{"tags": "tags", "number": "position"}[name]+"\n"
	for at := range 19 {
		label := fmt.Sprint(1000*at, ".5")
		if name == "tags" {
			label = []string{"high", "high;low", "low"}[(at+2)/7]
		}
		file := fmt.Sprintf("%02d.png", at)
		files[file], table = square(t, at), table+file+","+label+"\n"
	}
	files["labels.csv"] = []byte(table)
	return album(t, files)
}

// headFor returns a model with a head for a task, and the images that it was fitted to.
func headFor(t *testing.T, name string) (model, photos string) {
	model, photos = t.TempDir(), squaresFor(t, name)
	text, _, err := perform(fitHeadCommand(), nil, teacher, photos, "--task", name, "--out", model)
	if err != nil || !strings.Contains(text, "task "+name+", fitted to 19 images") {
		t.Fatalf("%s, %v", text, err)
	}
	return model, photos
}

func answerOf(t *testing.T, image []byte, args ...string) (a answer) {
	t.Helper()
	line, _, err := perform(predictCommand(), image, append(args, "-", "--json")...)
	succeeds(t, err)
	testfile.JSON(t, []byte(line), &a)
	return a
}

// servesAndExports checks that the server, and an exported safetensors file, answer as the model does.
func servesAndExports(t *testing.T, model, info string, want answer) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "s.safetensors")
	exportOf(t, model, "--out", file)
	if got := answerOf(t, square(t, 2), file); !reflect.DeepEqual(got, want) {
		t.Errorf("exported: %v, want %v", got, want)
	}
	url, end := serving(t, model)
	body := func(r *http.Response, err error) []byte {
		succeeds(t, err)
		defer r.Body.Close()
		data, _ := io.ReadAll(r.Body)
		return data
	}
	var served struct{ Results []answer }
	testfile.JSON(t, body(http.Post(url+"/v1/predict", "image/png", bytes.NewReader(square(t, 2)))), &served)
	if !reflect.DeepEqual(served.Results, []answer{want}) {
		t.Errorf("served: %v, want %v", served.Results, want)
	}
	if got := body(http.Get(url + "/v1/info")); !bytes.Contains(got, []byte(info)) {
		t.Errorf("%s lacks %s", got, info)
	}
	succeeds(t, end())
}

func TestTargetsTags(t *testing.T) {
	model, photos := headFor(t, "tags")
	want := answerOf(t, square(t, 2), model)
	if !slices.Equal(want.Tags, []string{"high"}) || len(want.Scores) != 2 {
		t.Errorf("%+v", want)
	}
	if got := answerOf(t, square(t, 2), model, "--threshold", "1e-9"); !slices.Equal(got.Tags, []string{"high", "low"}) {
		t.Errorf("with a threshold: %+v", got)
	}
	table, notes, err := perform(predictCommand(), nil, model, photos, "--csv", "-", "--explain", t.TempDir())
	if err != nil || !strings.HasPrefix(table, "name,tags,score_high,score_low,") || !strings.Contains(notes, "mAP") {
		t.Errorf("%s%s%v", table, notes, err)
	}
	servesAndExports(t, model, `"task":"tags","classes":[],"tags":["high","low"]`, want)
	failsWith(t, fails(predictCommand(), model, photos, "--top", "2"), "--top does not apply to the task tags")
	failsWith(t, fails(fitHeadCommand(), model, photos, "--balance"), "--balance does not apply to the task tags") // which it has recognised
	succeeds(t, fails(predictCommand(), teacher, photos))

	s := exportOf(t, model, "--for", "tflite", "--precision", "float16", "--images", photos, "--rename", "low=tief", "--out", filepath.Join(t.TempDir(), "s.tflite"))
	if string(read(t, s.Labels)) != "high\ntief\n" || len(s.Thresholds) != 2 || s.Classes != nil || s.Score.Value < 0.9 || s.Reduced.Same != 1 {
		t.Errorf("%+v, %+v, %+v", s, s.Score, s.Reduced)
	}
	head, err := safetensors.Decode(read(t, filepath.Join(model, student.HeadFile)))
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
	if err != nil || !strings.Contains(notes, "the head was fitted to 19 of them") || !bytes.Contains(read(t, filepath.Join(out, "predicted.svg")), []byte("<circle")) {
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

// TestTargetsOwnCalibration gives a network thresholds that only its last tag can reach.
func TestTargetsOwnCalibration(t *testing.T) {
	config := filepath.Join(copied(t), "config.json")
	testfile.Write(t, config, bytes.Replace(read(t, config), []byte("{"), []byte(`{"version": 1, "task": "tags",`), 1))
	model := filepath.Dir(config)
	m, err := student.Open(t.Context(), model)
	succeeds(t, err)
	thresholds := task.Calibration(slices.Repeat([]float64{1 - 1e-12}, len(m.Config.Classes)))
	thresholds[len(thresholds)-1] = 1e-12
	stored := strings.ReplaceAll(fmt.Sprint(thresholds), " ", ",")
	testfile.Write(t, filepath.Join(model, "calibration.json"), fmt.Appendf(nil, `{"version": 1, "student": %q, "values": %s}`, m.Digest, stored))
	want := answerOf(t, square(t, 2), model)
	if !slices.Equal(want.Tags, m.Config.Classes[len(thresholds)-1:]) {
		t.Errorf("%v of %v", want.Tags, slices.Sorted(maps.Keys(want.Scores)))
	}
	servesAndExports(t, model, `"task":"tags"`, want)
}
