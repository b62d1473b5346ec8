package teach_test

import (
	"bytes"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"testing"

	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/kernel"
	"pupil/internal/teach"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/tools/teststudent"
)

const student = "student: {architecture: resnet10_cifar, width: 0.125, size: 28}\nbatch: 4\nlanes: 1\nsteps: 8"

// lopsided has four images that differ from their mirror images.
func lopsided(t *testing.T) orchard {
	return packed(t, dataset.WriterOptions{Classes: fruit}, 4, func(i int) (dataset.Sample, []byte) {
		return dataset.Sample{Label: i % 3}, painted(t, 28, image.Rect(0, 0, 4+3*i, 20), color.RGBA{250, uint8(60 * i), 0, 255})
	})
}

func mirrored(t *testing.T, file []byte) []byte {
	m, err := png.Decode(bytes.NewReader(file))
	check(t, err)
	flipped := image.NewRGBA(m.Bounds())
	for i := range 28 * 28 {
		flipped.Set(27-i%28, i/28, m.At(i%28, i/28))
	}
	return testfile.PNG(t, flipped)
}

func TestTargetsAreInTheImagesOrder(t *testing.T) {
	o := lopsided(t)
	j := o.job(t, "dataset: {train: train}", student, "teacher: {model: teacher, once: true}")
	x, err := teach.NewExtractor(t.Context(), j, 2, nil)
	check(t, err)
	all, err := x.Targets(t.Context())
	check(t, err)
	read, err := x.TargetReader(t.Context(), nil)
	check(t, err)
	backwards, err := read(t.Context(), []int{3, 2, 1, 0})
	check(t, err)
	for i, file := range images(t, j) {
		want := teststudent.Features(t, o.teacher, file)
		if n := len(want); !(testmodel.Distance(all[i*n:][:n], want) < 1e-4 && testmodel.Distance(backwards[(3-i)*n:][:n], want) < 1e-4) {
			t.Errorf("image %d has another's features", i)
		}
	}
}

// If the only augmentation is a certain flip, each stored view but the plain one shows the mirror image.
func TestStoredViewsAreThoseOfTheAugmentedImages(t *testing.T) {
	o := lopsided(t)
	j := o.job(t, "dataset: {train: train}", student, "teacher: {model: teacher, once: true}", "views: {stored: true, repeat: 3, teacher: {flip: 1}}")
	x, err := teach.NewExtractor(t.Context(), j, 2, nil)
	check(t, err)
	read, err := x.ViewReader(t.Context(), nil, nil)
	check(t, err)
	augmented := 0
	for i, plain := range images(t, j) {
		for epoch := range 3 {
			view, file := j.Stored.At(i, epoch), plain
			if !view.Plain() {
				file = mirrored(t, plain)
				augmented++
			}
			got, _, err := read(t.Context(), []viewset.View{view})
			check(t, err)
			if off := testmodel.Distance(got, teststudent.Features(t, o.teacher, file)); !(off < 1e-4) {
				t.Errorf("the features of %+v are off by %g", view, off)
			}
		}
	}
	if augmented < 8 {
		t.Errorf("only %d views are augmented", augmented)
	}
}

// TestCoarseIntegersChangeOnlyAugmentedViews runs both jobs on one store, so that neither may take the other's features.
func TestCoarseIntegersChangeOnlyAugmentedViews(t *testing.T) {
	o, teacher := lopsided(t), testmodel.Folder(t, "dinov2")
	features := func(coarse bool) map[viewset.View][]float32 {
		section := fmt.Sprintf("teacher: {model: %q, once: true, store: features, quantized: true, coarse: %t}", teacher, coarse)
		j := o.job(t, "dataset: {train: train}", student, section, "views: {stored: true, repeat: 3, teacher: {flip: 1}}")
		x, err := teach.NewExtractor(t.Context(), j, 2, nil)
		check(t, err)
		read, err := x.ViewReader(t.Context(), nil, nil)
		check(t, err)
		all := map[viewset.View][]float32{}
		for i := range 4 * 3 {
			view := j.Stored.At(i/3, i%3)
			all[view], _, err = read(t.Context(), []viewset.View{view})
			check(t, err)
		}
		return all
	}
	fine, coarse := features(false), features(true)
	for view, want := range fine {
		same := view.Plain() || kernel.Class() == "generic"
		if off := testmodel.Distance(coarse[view], want); !(off < 0.1) || (off == 0) != same {
			t.Errorf("the features of %+v change by %g", view, off)
		}
	}
}
