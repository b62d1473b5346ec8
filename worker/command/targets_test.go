package command

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/task"
	"pupil/internal/tools/testfile"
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

// TestTargetsOwnCalibration gives a network thresholds that only its last tag can reach.
func TestTargetsOwnCalibration(t *testing.T) {
	config := filepath.Join(copied(t), "config.json")
	testfile.Write(t, config, bytes.Replace(read(t, config), []byte("{"), []byte(`{"version": 1, "task": "tags",`), 1))
	modelFolder := filepath.Dir(config)
	m, err := inference.Open(t.Context(), modelFolder)
	succeeds(t, err)
	thresholds := task.Calibration(slices.Repeat([]float64{1 - 1e-12}, len(m.Config.Classes)))
	thresholds[len(thresholds)-1] = 1e-12
	stored := strings.ReplaceAll(fmt.Sprint(thresholds), " ", ",")
	testfile.Write(t, filepath.Join(modelFolder, "calibration.json"), fmt.Appendf(nil, `{"version": 1, "student": %q, "values": %s}`, m.Digest, stored))
	want := answerOf(t, square(t, 2), modelFolder)
	if !slices.Equal(want.Tags, m.Config.Classes[len(thresholds)-1:]) {
		t.Errorf("%v of %v", want.Tags, slices.Sorted(maps.Keys(want.Scores)))
	}
	servesAndExports(t, modelFolder, `"task":"tags"`, want)
}
