package student_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/learned"
	"pupil/internal/job/setup"
	"pupil/internal/job/wire"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/mem"
	"pupil/worker/student"
)

// colours are classes that any network distinguishes.
var colours = map[string]color.RGBA{
	"apple": {200, 20, 20, 255}, "banana": {210, 200, 30, 255}, "grape": {90, 20, 150, 255}, "lime": {30, 180, 30, 255}, "plum": {20, 30, 120, 255},
}

// fruit is an image of about the colour of a class.
func fruit(t *testing.T, class string, seed uint64) []byte {
	t.Helper()
	r := random.New(random.PurposeTest, seed)
	img := image.NewRGBA(image.Rect(0, 0, 28, 28))
	for i := range img.Pix {
		img.Pix[i] = 255
	}
	for y := range 28 {
		for x := range 28 {
			c := colours[class]
			img.SetRGBA(x, y, color.RGBA{c.R + uint8(r.IntN(40)), c.G + uint8(r.IntN(40)), c.B + uint8(r.IntN(40)), 255})
		}
	}
	return testfile.PNG(t, img)
}

// pack packs images, "CLASS" or "CLASS=COLOUR" with a number, into a folder.
func pack(t *testing.T, folder string, classes []string, images ...string) {
	t.Helper()
	url, err := location.FromPath(folder)
	if err != nil {
		t.Fatal(err)
	}
	b := testbucket.Open(t, url)
	w, err := dataset.NewWriter(b, dataset.WriterOptions{Classes: classes})
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range images {
		var seed uint64
		var what string
		if _, err := fmt.Sscanf(p, "%d %s", &seed, &what); err != nil {
			t.Fatal(err)
		}
		class, colour, ok := strings.Cut(what, "=")
		if !ok {
			colour = class
		}
		if err := w.Add(t.Context(), fmt.Sprintf("%d.png", i), slices.Index(classes, class), fruit(t, colour, seed)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// series are images of classes in turn, with numbers from first on.
func series(first, count int, classes ...string) (images []string) {
	for i := range count {
		for _, c := range classes {
			images = append(images, fmt.Sprintf("%d %s", first+i, c))
		}
	}
	return images
}

// fruitJob is a job on fruit, and a student for it without a classifier, as a loss of features alone leaves it.
func fruitJob(t *testing.T, test bool) (*setup.Job, storage.Bucket) {
	t.Helper()
	folder := t.TempDir()
	pack(t, filepath.Join(folder, "train"), []string{"apple", "banana", "grape", "lime"}, series(0, 8, "apple", "banana", "grape", "lime")...)
	// The test images have other classes in another order: none is an apple, plums are new, a lime lies among the grapes, and one is
	// a training image.
	pack(t, filepath.Join(folder, "test"), []string{"lime", "plum", "grape", "banana"},
		append(series(100, 6, "lime", "grape", "banana"), "100 plum", "101 plum", "106 grape=lime", "3 lime")...)
	return jobIn(t, folder, test)
}

// jobIn is fruitJob for the datasets in a folder.
func jobIn(t *testing.T, folder string, test bool) (*setup.Job, storage.Bucket) {
	t.Helper()
	text := "name: fruit\ndataset: {train: train, test: test}\nstudent: {architecture: resnet10_cifar, width: 0.25, size: 28}\n" +
		"batch: 16\nlanes: 2\nsteps: 1\n"
	if !test {
		text = strings.Replace(text, ", test: test", "", 1)
	}
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte(text))
	spec, err := job.LoadWith(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	j, err := setup.Open(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	c := j.StudentConfig
	c.Outputs, c.Classes = 0, nil
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	b := mem.New()
	if err := nn.SaveFolder(t.Context(), b, n, s, c, nil); err != nil {
		t.Fatal(err)
	}
	return j, b
}

// The images in a student's history are left out of its scores, wherever it is.
func TestEvaluateLeavesOutWhatAncestorsLearned(t *testing.T) {
	j, folder := fruitJob(t, true)
	wrong := dataset.Sum(fruit(t, "lime", 106))
	if err := (learned.History{Images: learned.NewImages([]string{wrong})}).Write(t.Context(), folder); err != nil {
		t.Fatal(err)
	}
	j.Spec.Evaluate.Baselines = false
	r, err := student.EvaluateRun(t.Context(), j, folder, student.EvaluateConfig{Threads: 2})
	if err != nil || r.Verdict.KnownImages != 2 || r.Classifier.Images != 18 || *r.Classifier.Accuracy != 1 || *r.KNN.Student != 1 {
		t.Errorf("%+v, %v", r, err)
	}
}

// Classes are compared by their names, a run leaves a classifier, and says what does not count.
func TestEvaluateByName(t *testing.T) {
	j, folder := fruitJob(t, true)
	run := mem.New()
	r, err := student.EvaluateRun(t.Context(), j, folder, student.EvaluateConfig{Threads: 2, Run: run, Place: "runs/one"})
	if err != nil {
		t.Fatal(err)
	}
	// 19 held-out images are new and have classes of the training images, all but the lime among the grapes are told by their colour.
	if r.KNN.Student == nil || *r.KNN.Student != 18.0/19 || *r.Probe.Student != 18.0/19 || r.Accuracy != nil {
		t.Errorf("k-NN %v, probe %v, logits %v", r.KNN.Student, r.Probe.Student, r.Accuracy)
	}
	c, v := r.Classifier, r.Verdict
	if c == nil || c.Source != wire.HeadClassifier || c.Images != 19 || *c.Accuracy != 18.0/19 || *c.Training != 1 || *c.Guessing != 7.0/19 {
		t.Fatalf("classifier %+v", c)
	}
	if !slices.Equal(v.MissingClasses, []string{"plum"}) || v.KnownImages != 1 || v.Mistakes != "runs/one/mistakes.png" ||
		!slices.Equal(v.Confused, []wire.Confusion{{Class: "grape", TakenFor: "lime", Images: 1, Of: 7}}) {
		t.Errorf("verdict %+v", v)
	}
	sheet := testbucket.Read(t, run, student.MistakesFile)
	if _, err := png.Decode(bytes.NewReader(sheet)); err != nil {
		t.Error(err)
	}

	// The classifier is there now, and the next evaluation judges it.
	m, err := student.Load(t.Context(), folder)
	if err != nil {
		t.Fatal(err)
	}
	h, err := student.LoadHead(t.Context(), folder, student.HeadFile, m)
	if err != nil || !slices.Equal(h.Classes, []string{"apple", "banana", "grape", "lime"}) || h.Validated == nil || *h.Validated != 1 {
		t.Fatalf("head %+v, %v", h, err)
	}
	j.Spec.Evaluate.Quick = true // its samples are larger than these sets
	again, err := student.EvaluateRun(t.Context(), j, folder, student.EvaluateConfig{Run: run, Place: "s3://bucket/run?region=a"})
	if err != nil || *again.Classifier.Accuracy != *c.Accuracy || *again.Classifier.Training != 1 || again.Classifier.PeerImages != 0 ||
		*again.Probe.Untrained != *r.Probe.Untrained || again.Verdict.Mistakes != "s3://bucket/run/mistakes.png?region=a" {
		t.Errorf("again: %+v, %v", again.Classifier, err)
	}
}

// Without held-out images there is a classifier, too, and no promise.
func TestEvaluateWithoutTest(t *testing.T) {
	j, folder := fruitJob(t, false)
	r, err := student.EvaluateRun(t.Context(), j, folder, student.EvaluateConfig{Run: mem.New()})
	if err != nil || r.Classifier == nil || r.Classifier.Accuracy != nil || r.Verdict.State != wire.StateUnknown {
		t.Fatalf("%+v, %v", r, err)
	}
	if _, err := storage.ReadAll(t.Context(), folder, student.HeadFile, 1<<20); err != nil {
		t.Error(err)
	}
}
