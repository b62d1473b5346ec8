package scene_test

import (
	"context"
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/scene"
	"pupil/storage/dataset"
)

// mosaics composes 200 views, eight in a step, of images with one object each. Only the first image has the second class. It returns how many images it loaded.
func mosaics(t *testing.T, images, resize int, visit func(s scene.Scene, view []float32)) (loaded int) {
	t.Helper()
	pipeline, err := augment.New(augment.Config{Size: size, Channels: 3, Mean: []float64{0, 0, 0}, Std: []float64{1, 1, 1}})
	if err != nil {
		t.Fatal(err)
	}
	label := func(class string) string {
		return target.Objects{Boxes: []target.Box{{Class: class, Box: target.Rect{0.7, 0.1, 0.85, 0.3}}}}.Encode()
	}
	all := slices.Repeat([]string{label(classes[0])}, images)
	all[0] = label(classes[1])
	composer, err := scene.New(scene.Config{
		Task: boxes.Task{}, Classes: classes, Targets: all, Strong: pipeline, Plain: pipeline, Resize: resize, Zoom: 1.5, Flip: 0.5, Turn: true, Mosaic: 1,
	})
	if err != nil {
		t.Fatal(err)
	}
	load := func(_ context.Context, number int) (dataset.Sample, *augment.Image, error) {
		loaded++
		return dataset.Sample{Target: all[number]}, ramps(0), nil
	}
	for i := range 200 {
		view := make([]float32, pipeline.Len())
		s, _, err := composer.Compose(t.Context(), load, scene.Slot{Key: augment.Key{Sample: uint64(i)}, Step: i / 8}, view, nil)
		if err != nil {
			t.Fatal(err)
		}
		visit(s, view)
	}
	return loaded
}

// Each piece shows its object whole, where its label says. A class with an 81st of another's objects gets a ninth as many pieces.
func TestMosaics(t *testing.T) {
	var pieces [2]int
	mosaics(t, 82, size, func(s scene.Scene, view []float32) {
		for _, p := range s {
			for class, box := range p.Label.(scene.Boxed).Boxes() {
				pieces[class]++
				if shown := p.ToImage.Inverse().Rect(box); shown.Within(p.Area).Area() < 0.999*shown.Area() {
					t.Fatalf("the piece %v cuts its object %v", p.Area, shown)
				}
			}
		}
		for pixel := range size * size {
			at := scene.Centre(pixel/size, pixel%size, size, size)
			want, rgb := s.At(at).ToImage.Apply(at), view[3*pixel:][:3]
			if want.In(target.Rect{0.05, 0.05, 0.95, 0.95}) && math.Hypot(float64(rgb[0])-want.X, float64(rgb[1])-want.Y) > 0.012 {
				t.Fatalf("the view shows %v at %v, want %v", rgb, at, want)
			}
		}
	})
	if pieces[0]+pieces[1] != 800 || pieces[1] < 55 || pieces[1] > 105 {
		t.Errorf("the classes have %v pieces, want about 720 and 80", pieces)
	}
}

func TestMosaicsOfManyImagesDecodeFew(t *testing.T) {
	if loaded := mosaics(t, 5000, 1024, func(scene.Scene, []float32) {}); loaded < 100 || loaded > 200 {
		t.Errorf("800 pieces came from %d images, want fewer than one for each view", loaded)
	}
}
