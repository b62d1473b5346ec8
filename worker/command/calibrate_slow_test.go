//go:build slow

package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"image"
	"image/png"
	"math"
	"net/http"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/worker/carry"
	"pupil/worker/export"
	"pupil/worker/export/exporter"
)

func bestProbability(t *testing.T, model string) float64 {
	t.Helper()
	line, _, err := perform(predictCommand(), square(t, 2), model, "-", "--json")
	succeeds(t, err)
	var c classified
	testfile.JSON(t, []byte(line), &c)
	return c.Classes[0].Probability
}

// exportedProbability is bestProbability by the graph that all runtimes' files are written from.
func exportedProbability(t *testing.T, modelFolder string) float64 {
	m, err := inference.Open(t.Context(), modelFolder)
	succeeds(t, err)
	e, err := exporter.New(console(exportCommand()), exporter.Options{Out: "model.onnx", Precision: string(export.Float32)})
	succeeds(t, err)
	c, err := e.Config(t.Context(), m)
	succeeds(t, err)
	img, err := png.Decode(bytes.NewReader(square(t, 2)))
	succeeds(t, err)
	logits, err := export.Compute(m.Network, m.State, c, [][]byte{img.(*image.Gray).Pix})
	succeeds(t, err)
	return slices.Max(model.Softmax(vector.Convert[float64](logits[0])))
}

func TestCalibratedEverywhere(t *testing.T) {
	checked := clothes(t, 50, 30, "Sandal", "Sneaker")
	testfile.Write(t, filepath.Join(checked, "Sandal", "wrong.png"), testfile.Read(t, clothes(t, 80, 1, "Sneaker")+"/Sneaker/80.png"))
	for _, model := range []string{copied(t), shoeModel(t)} {
		before := bestProbability(t, model)
		succeeds(t, fails(calibrateCommand(), model, checked))
		want, file := bestProbability(t, model), filepath.Join(t.TempDir(), "s.safetensors")
		if math.Abs(want-before) < 1e-3 {
			t.Errorf("the probability is still %v", want)
		}
		exportOf(t, model, "--out", file)
		url, end := serving(t, model)
		response, err := http.Post(url+"/v1/predict", "image/png", bytes.NewReader(square(t, 2)))
		succeeds(t, err)
		var served struct{ Results []classified }
		succeeds(t, errors.Join(json.NewDecoder(response.Body).Decode(&served), response.Body.Close(), end()))
		for i, got := range []float64{bestProbability(t, file), exportedProbability(t, model), served.Results[0].Classes[0].Probability} {
			if math.Abs(got-want) > 1e-4 {
				t.Errorf("way %d gives %v, want %v", i, got, want)
			}
		}
		predictSays(t, `of 61 answers were that sure`, file, checked, "--min-precision", "0.85")
		failsWith(t, fails(predictCommand(), model, checked, "--min-precision", "0.99"), "0.99 takes at least 99 confident")
	}
}

// TestFewLabelsPromiseNothing: without held-out images a student is softened, but has no precision.
func TestFewLabelsPromiseNothing(t *testing.T) {
	model, photos := copied(t), clothes(t, 0, 12, "Shirt", "Coat")
	spec, err := job.Load(headJobOn(t, photos, model, 8), nil)
	succeeds(t, err)
	j, err := setup.Open(t.Context(), spec)
	succeeds(t, err)
	state, err := carry.FirstState(t.Context(), j)
	succeeds(t, err)
	g, folder := j.Student.Graph(), tempBucket(t)
	g.Maker(g.Value(graph.Logits)).Bias.Of(state.Model.Params)[0] = 10 // certain of anything
	succeeds(t, nn.SaveFolder(t.Context(), folder, j.Student, state.Model, j.StudentConfig, nil))
	r, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Run: tempBucket(t)})
	succeeds(t, err)
	if got, want := bestProbability(t, folder.URL()), (1+r.Classifier.CrossValidated.Teacher)/2; math.Abs(got-want) > 0.01 || got > 0.99 {
		t.Errorf("the probability is %v, want %v", got, want)
	}
	failsWith(t, fails(predictCommand(), folder.URL(), photos, "--min-precision", "0.5"), "not measured")
}
