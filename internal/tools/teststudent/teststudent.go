// Package teststudent makes small untrained networks, and jobs on images of fruit that any network tells apart.
package teststudent

import (
	"fmt"
	"image"
	"image/color"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/model"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/storage"
	"pupil/storage/location"
	"pupil/storage/mem"
)

// colours are classes that any network distinguishes.
var colours = map[string]color.RGBA{
	"apple": {200, 20, 20, 255}, "banana": {210, 200, 30, 255}, "grape": {90, 20, 150, 255}, "lime": {30, 180, 30, 255}, "plum": {20, 30, 120, 255},
}

// Fruit is an image of about the colour of a class.
func Fruit(t *testing.T, class string, seed uint64) []byte {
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

// Pack packs images, "CLASS" or "CLASS=COLOUR" with a number, into a folder.
func Pack(t *testing.T, folder string, classes []string, images ...string) {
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
		if err := w.Add(t.Context(), fmt.Sprintf("%d.png", i), slices.Index(classes, class), Fruit(t, colour, seed)); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Series are images of classes in turn, with numbers from first on.
func Series(first, count int, classes ...string) (images []string) {
	for i := range count {
		for _, c := range classes {
			images = append(images, fmt.Sprintf("%d %s", first+i, c))
		}
	}
	return images
}

// FruitJob is a job on fruit, and a student for it without a classifier, as a loss of features alone leaves it.
func FruitJob(t *testing.T, test bool) (*setup.Job, storage.Bucket) {
	t.Helper()
	folder := t.TempDir()
	Pack(t, filepath.Join(folder, "train"), []string{"apple", "banana", "grape", "lime"}, Series(0, 8, "apple", "banana", "grape", "lime")...)
	// The test images have other classes in another order: none is an apple, plums are new, a lime lies among the grapes, and one is
	// a training image.
	Pack(t, filepath.Join(folder, "test"), []string{"lime", "plum", "grape", "banana"},
		append(Series(100, 6, "lime", "grape", "banana"), "100 plum", "101 plum", "106 grape=lime", "3 lime")...)
	return JobIn(t, folder, test)
}

// JobIn is FruitJob for the datasets in a folder.
func JobIn(t *testing.T, folder string, test bool) (*setup.Job, storage.Bucket) {
	t.Helper()
	text := "name: fruit\ndataset: {train: train, test: test}\nstudent: {architecture: resnet10_cifar, width: 0.25, size: 28}\n" +
		"batch: 16\nlanes: 2\nsteps: 1\n"
	if !test {
		text = strings.Replace(text, ", test: test", "", 1)
	}
	file := filepath.Join(folder, "job.yaml")
	testfile.Write(t, file, []byte(text))
	spec, err := job.Load(file, nil)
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

// Small is an untrained network with all outputs.
func Small(t testing.TB, architecture string, channels int) *model.Model {
	t.Helper()
	c := nn.ModelConfig{Architecture: architecture, Width: 0.25, Outputs: 7, Size: 32, Channels: channels, Projection: 5}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 3)
	m, err := model.NewModel(n, s, c)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// Save returns a folder with a model.
func Save(t *testing.T, m *model.Model) storage.Bucket {
	t.Helper()
	b := mem.New()
	if err := nn.SaveFolder(t.Context(), b, m.Network, m.State, m.Config, nil); err != nil {
		t.Fatal(err)
	}
	return b
}
