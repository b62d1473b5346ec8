package teach_test

import (
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/site"
	"pupil/internal/data/target"
	"pupil/internal/job/setup"
	"pupil/internal/kernel/vector"
	"pupil/internal/task/detector"
	"pupil/internal/teach"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
	"pupil/internal/tools/teststudent"
	"pupil/storage/mem"
)

// dense has the keys of a small student for masks or boxes.
const dense = "student: {architecture: resnet20, width: 0.125, size: 32, decoder: 4}\nbatch: 2\nlanes: 1\nsteps: 1"

// packed returns an orchard with the n images that a function makes.
func packed(t *testing.T, o dataset.WriterOptions, n int, sampleOf func(i int) (dataset.Sample, []byte)) orchard {
	folder := t.TempDir()
	w, err := dataset.NewWriter(testbucket.Folder(t, filepath.Join(folder, "train")), o)
	check(t, err)
	for i := range n {
		sample, data := sampleOf(i)
		sample.Name += fmt.Sprint(i, ".png")
		check(t, w.AddSample(t.Context(), sample, data))
	}
	check(t, w.Close(t.Context()))
	return orchard{folder, teststudent.Write(t, filepath.Join(folder, "teacher"), 1)}
}

// job opens one with some lines besides its name.
func (o orchard) job(t *testing.T, lines ...string) *setup.Job {
	t.Helper()
	j, err := setup.OpenWarm(t.Context(), teststudent.Spec(t, o.folder, "name: test\n"+strings.Join(lines, "\n")), mem.New(), nil)
	check(t, err)
	return j
}

// painted is a grey square image with a coloured rectangle.
func painted(t *testing.T, side int, r image.Rectangle, c color.RGBA) []byte {
	m := image.NewRGBA(image.Rect(0, 0, side, side))
	draw.Draw(m, m.Rect, image.NewUniform(color.Gray{128}), image.Point{}, draw.Src)
	draw.Draw(m, r, image.NewUniform(c), image.Point{}, draw.Src)
	return testfile.PNG(t, m)
}

func TestTagsAreAnsweredSeparately(t *testing.T) {
	tags := [][]string{{"red"}, {"red", "green"}, {"green"}} // These are the colours in an apple, a banana and a lime.
	o := packed(t, dataset.WriterOptions{Task: "tags", Classes: []string{"red", "green"}}, 36, func(i int) (dataset.Sample, []byte) {
		s := dataset.Sample{Label: -1}
		if i < 30 {
			s.Target = target.Tagging{Yes: tags[i%3]}.Encode()
		}
		return s, teststudent.Fruit(t, fruit[i%3], uint64(i))
	})
	j := o.job(t, "task: tags", "dataset: {train: train}", "teacher: {model: teacher, only: true, head: {fit: true}}")
	a := answersOf(t, j, 1)
	for i := 30; i < 36; i++ {
		for k, tag := range a.Head.Classes {
			if p := a.Probabilities[2*i+k]; p > 0.5 != slices.Contains(tags[i%3], tag) {
				t.Errorf("a %s is %s with the probability %g", fruit[i%3], tag, p)
			}
		}
	}
	if r, err := teach.Try(t.Context(), j, teach.ExtractConfig{Threads: 1}); err != nil || r.Tried != 30 || r.Accuracy < 0.9 {
		t.Errorf("the trial gives %+v, error %v", r, err)
	}
}

func TestPatchesAreAnsweredInTheirPlaces(t *testing.T) {
	// The left half of an even image is red, and the top half of an odd one.
	o := packed(t, dataset.WriterOptions{Task: "masks", Classes: []string{"grey", "red"}}, 10, func(i int) (dataset.Sample, []byte) {
		s, red, pixels := dataset.Sample{Label: -1}, image.Rect(0, 0, 14, 28), []uint8{1, 0, 1, 0}
		if i%2 == 1 {
			red, pixels = image.Rect(0, 0, 28, 14), []uint8{1, 1, 0, 0}
		}
		if i < 8 {
			s.Target = target.Mask{Width: 2, Height: 2, Classes: []string{"grey", "red"}, Pixels: pixels}.Resized(28, 28).Encode()
		}
		return s, painted(t, 28, red, color.RGBA{uint8(200 + i*i%9*4), 20, uint8(20 + i), 255})
	})
	j := o.job(t, "task: masks", "dataset: {train: train}", dense, "teacher: {model: teacher, head: {fit: true}}",
		"average: {decay: 0.9}", "loss: [{name: cross_entropy}, {name: pseudo_labels, confidence: 0.6}]")
	a := answersOf(t, j, 1)
	side, _, _ := j.Teacher.FeatureMap()
	kinds := len(a.Head.Classes)
	for i, wantTopRight := range map[int]string{8: "grey", 9: "red"} {
		at := func(x, y int) string {
			return a.Head.Classes[vector.Argmax(a.Probabilities[((i*side+y)*side+x)*kinds:][:kinds])]
		}
		if at(0, 0) != "red" || at(side-1, side-1) != "grey" || at(side-1, 0) != wantTopRight || at(0, side-1) == wantTopRight {
			t.Errorf("image %d has the corners %s, %s, %s and %s", i, at(0, 0), at(side-1, 0), at(0, side-1), at(side-1, side-1))
		}
	}
}

func TestADetectorLabelsTheImages(t *testing.T) {
	square := func(i int) image.Rectangle { return image.Rect(0, 0, 22, 22).Add(image.Pt(11+16*i, 59-12*i)) }
	open := func(classes ...string) *setup.Job {
		o := packed(t, dataset.WriterOptions{Task: "boxes", Classes: classes}, 4, func(i int) (dataset.Sample, []byte) {
			return dataset.Sample{Label: -1}, painted(t, 96, square(i), color.RGBA{30, 60, 220, 255})
		})
		testfile.Write(t, filepath.Join(o.folder, "spotter.onnx"), testonnx.Spotter(8))
		return o.job(t, "task: boxes", "dataset: {train: train}", dense, "loss: [{name: pseudo_labels, confidence: 0.5}]",
			"teacher: {model: spotter.onnx, head: {fit: true, prompt: '{}', detect: true, trained: true, native: true}}")
	}
	a := answersOf(t, open("square", "disc"), 1)
	labels := detector.SureTargets(a.Probabilities, 4, a.Head.Classes)
	if len(labels) != 4 {
		t.Fatalf("the labels are %q", labels)
	}
	for i, label := range labels {
		found, err := target.DecodeObjects(label)
		r := square(i)
		want := target.Rect{float64(r.Min.X), float64(r.Min.Y), float64(r.Max.X), float64(r.Max.Y)}.Scaled(1.0/96, 1.0/96)
		exact := func(b target.Box) bool { return b.Box.IoU(want) > 0.9 }
		astray := func(b target.Box) bool { return b.Class != "square" || b.Box.IoU(want) == 0 } // This detector also finds parts of a square.
		if err != nil || !slices.ContainsFunc(found.Boxes, exact) || slices.ContainsFunc(found.Boxes, astray) {
			t.Errorf("image %d has a square at %v, and gets %s", i, want, label)
		}
	}
	if err := a.CheckSeen(); err == nil || !strings.Contains(err.Error(), "disc") {
		t.Errorf("no image has a disc, but the error is %v", err)
	}
	if err := answersOf(t, open("square", "giraffe"), 1).CheckSeen(); err == nil || !strings.Contains(err.Error(), "giraffe") {
		t.Errorf("for a class that the detector lacks: error %v", err)
	}
}

func TestASiteGetsItsOwnCounts(t *testing.T) {
	atSite := slices.Concat(slices.Repeat([]int{0}, 30), slices.Repeat([]int{1}, 20), slices.Repeat([]int{2}, 10))
	o := packed(t, dataset.WriterOptions{Classes: fruit}, 12+len(atSite), func(i int) (dataset.Sample, []byte) {
		if i < 12 {
			return dataset.Sample{Label: i % 3}, teststudent.Fruit(t, fruit[i%3], uint64(i))
		}
		return dataset.Sample{Name: site.Mark("north", "image"), Label: -1}, teststudent.Fruit(t, fruit[atSite[i-12]], uint64(i))
	})
	a := answersOf(t, o.job(t, "dataset: {train: train, sites: north}", "teacher: {model: teacher, only: true, "+fits+"}"), 1)
	if len(a.Sites) != 1 || a.Sites[0].Site != "north" || a.Sites[0].Images != 60 || !slices.Equal(a.Sites[0].Classes, []int{30, 20, 10}) {
		t.Errorf("the sites are %+v", a.Sites)
	}
}
