package command

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/intake"
	"pupil/internal/data/source"
	"pupil/internal/evaluate"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/nn"
	"pupil/internal/task/tasks"
	"pupil/internal/task/tasktest"
	"pupil/internal/teach"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/buckets"
	"pupil/storage/location"
	"pupil/storage/mem"
	"pupil/worker/carry"
	"pupil/worker/feed"
)

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func failsWith(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

func tempBucket(t *testing.T) storage.Bucket {
	url, err := location.FromPath(t.TempDir())
	succeeds(t, err)
	b, err := buckets.Open(t.Context(), url)
	succeeds(t, err)
	return b
}

// packPositions packs squares that are labelled with their centres, and returns the dataset's URL.
func packPositions(t *testing.T, offsets ...int) string {
	files := map[string][]byte{}
	for _, at := range offsets {
		files[fmt.Sprintf("a_%.3f.png", float64(at+5)/28)] = square(t, at)
	}
	parts, err := tasktest.Position{}.Read(t.Context(), intake.At(album(t, files), source.Options{}))
	succeeds(t, err)
	defer parts.Close()
	b := tempBucket(t)
	_, _, err = dataset.Import(t.Context(), b, parts[0], dataset.ImportOptions{ShardSize: 3})
	succeeds(t, err)
	return b.URL()
}

// positionJob opens a job of the second task, whose student sees every image mirrored.
func positionJob(t *testing.T) *setup.Job {
	model, err := filepath.Abs(teacher)
	succeeds(t, err)
	file := filepath.Join(t.TempDir(), "job.yaml")
	testfile.Write(t, file, fmt.Appendf(nil, `{name: p, steps: 1, batch: 8, lanes: 1, dataset: {train: %q, test: %q},
teacher: {model: %q, head: {fit: true}}, student: {architecture: resnet10_cifar, width: 0.125, size: 28, channels: 1},
views: {student: {flip: 1, rotate: 0, crop: {scale: [1, 1], ratio: [1, 1]}}}, loss: [{name: cross_entropy}, {name: kl}]}`,
		packPositions(t, 0, 1, 2, 3, 15, 16, 17, 18), packPositions(t, 4, 14, 18), model))
	spec, err := job.Load(file, nil)
	succeeds(t, err)
	tasktest.Add(t) // only now, because package job reads the list once
	_, err = setup.Open(t.Context(), spec)
	failsWith(t, err, "labelled for the task position, but the job's task is classes")
	spec.Task = "position"
	j, err := setup.Open(t.Context(), spec)
	succeeds(t, err)
	return j
}

func TestSecondTaskDataset(t *testing.T) {
	j := positionJob(t)
	if m := j.Data.Manifest(); m.Version != 2 || m.Task != "position" {
		t.Errorf("version %d, task %q", m.Version, m.Task)
	}
	summary, err := j.Data.Inspect(t.Context(), dataset.InspectOptions{})
	if err != nil || summary.Count != 8 || summary.Unlabelled != 0 {
		t.Errorf("%+v, %v", summary, err)
	}
	parts, err := tasks.Read(t.Context(), intake.At(j.Spec.Dataset.Train, source.Options{}))
	succeeds(t, err)
	defer parts.Close()
	again, _, err := dataset.Import(t.Context(), mem.New(), parts[0], dataset.ImportOptions{ShardSize: 3})
	if err != nil || again.Task != "position" || !slices.Equal(again.Shards, j.Data.Manifest().Shards) {
		t.Errorf("imported again: %+v, %v", again, err)
	}
	parts[0].Images[0].Target = "{"
	_, _, err = dataset.Import(t.Context(), mem.New(), parts[0], dataset.ImportOptions{})
	failsWith(t, err, "is not JSON")

	tasks.All = tasks.All[:len(tasks.All)-1]
	_, err = tasks.Read(t.Context(), intake.At(j.Spec.Dataset.Train, source.Options{}))
	failsWith(t, err, `labelled for the task "position"`)
	_, err = setup.Open(t.Context(), j.Spec)
	failsWith(t, err, `task "position" is unknown to this build`)
}

func TestSecondTaskBatch(t *testing.T) {
	j := positionJob(t)
	answers, err := teach.AnswersOf(t.Context(), j, teach.ExtractConfig{Threads: 1})
	succeeds(t, err)
	f, err := feed.New(feed.Config{Data: j.Data, Order: j.Order, Views: j.Views, Answers: answers.Probabilities}, []int{0}, 0, 1)
	succeeds(t, err)
	succeeds(t, f.Run(t.Context()))
	b, err := f.Next(t.Context(), 0)
	succeeds(t, err)
	for i, s := range b.Samples {
		left, logits := s.Target < "0.5", b.Known.Logits[2*i:][:2]
		if left != (b.Labels[i] == 1) || left != (logits[0] > logits[1]) {
			t.Errorf("at %s: the mirrored view has the label %d, and the teacher says %v of the image", s.Target, b.Labels[i], logits)
		}
	}
	j.Spec.Loss[0].Balance = 1
	_, err = setup.Open(t.Context(), j.Spec)
	failsWith(t, err, "loss.0: positions cannot be balanced")
}

func TestSecondTaskStudent(t *testing.T) {
	j, folder, out := positionJob(t), tempBucket(t), t.TempDir()
	state, err := carry.FirstState(t.Context(), j)
	succeeds(t, err)
	succeeds(t, nn.SaveFolder(t.Context(), folder, j.Student, state.Model, j.StudentConfig, nil))
	if config, _ := j.StudentConfig.Encode(); !bytes.Contains(config, []byte(`"version": 1`)) {
		t.Errorf("older builds would read %s", config)
	}
	report, err := evaluate.Evaluate(t.Context(), j, folder, evaluate.Config{Threads: 1})
	succeeds(t, err)
	if s := report.Score; s.Name != "mean error" || s.Images != 2 || s.Value <= 0 { // the third is a training image
		t.Errorf("score %+v", s)
	}
	for name, target := range map[string]string{"s.onnx": "", "s.tflite": "tflite", "s.safetensors": ""} {
		_, _, err := perform(exportCommand(), nil, folder.URL(), "--for", target, "--out", filepath.Join(out, name))
		succeeds(t, err)
		data, _ := os.ReadFile(filepath.Join(out, name))
		if !bytes.Contains(data, []byte("pupil.task")) || name != "s.safetensors" && !bytes.Contains(data, []byte("across/weight")) {
			t.Errorf("%s lacks the task or its output", name)
		}
	}
	for flag, want := range map[string]string{"--json": `"across":0.`, "--csv=-": "name,across\n", "--draw=" + out: "\tat 0."} {
		text, _, err := perform(predictCommand(), square(t, 3), filepath.Join(out, "s.safetensors"), "-", flag)
		if err != nil || !strings.Contains(text, want) {
			t.Errorf("%s: %q, %v", flag, text, err)
		}
	}
	_, _, err = perform(predictCommand(), square(t, 3), folder.URL(), "-", "--min-confidence", "0.5")
	failsWith(t, err, "answers have no labels")
	url, end := serving(t, folder.URL())
	response, err := http.Post(url+"/v1/predict", "image/png", bytes.NewReader(square(t, 3)))
	succeeds(t, err)
	answer, err := io.ReadAll(response.Body)
	if succeeds(t, errors.Join(err, response.Body.Close(), end())); !bytes.Contains(answer, []byte(`"across":0.`)) {
		t.Errorf("the server answered %s", answer)
	}
	_, _, err = perform(classifyCommand(), square(t, 3), folder.URL(), "-")
	failsWith(t, err, "use pupil predict")

	tasks.All = tasks.All[:len(tasks.All)-1]
	_, _, err = perform(predictCommand(), square(t, 3), folder.URL(), "-")
	failsWith(t, err, `task "position" is unknown to this build`)
}
