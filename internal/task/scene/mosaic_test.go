package scene_test

import (
	"context"
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/scene"
)

// mosaics composes 200 views, eight in a step, of images with one object each. Only the first image has the second class. It returns how many images it loaded.
func mosaics(t *testing.T, images int, c scene.Config, visit func(s scene.Scene, view []float32)) (loaded int) {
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
	c.Task, c.Classes, c.Targets, c.Strong, c.Plain, c.Zoom, c.Flip, c.Turn = boxes.Task{}, classes, all, pipeline, pipeline, 1.5, 0.5, true
	composer, err := scene.New(c)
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
	mosaics(t, 82, scene.Config{Resize: size, Mosaic: 1}, func(s scene.Scene, view []float32) {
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
	if loaded := mosaics(t, 5000, scene.Config{Resize: 1024, Mosaic: 1}, func(scene.Scene, []float32) {}); loaded < 100 || loaded > 200 {
		t.Errorf("800 pieces came from %d images, want fewer than one for each view", loaded)
	}
}

func TestMosaicsStop(t *testing.T) {
	view := 0
	mosaics(t, 10, scene.Config{Resize: size, Mosaic: 1, MosaicSteps: 20}, func(s scene.Scene, _ []float32) {
		if early := view < 20*8; (len(s) == 4) != early {
			t.Errorf("view %d has %d pieces", view, len(s))
		}
		view++
	})
}

// A close-up shows its object whole, at any size from a quarter of the view to nearly all of it.
func TestCloseUps(t *testing.T) {
	var shares []float64
	mosaics(t, 10, scene.Config{Resize: size, CloseUp: 1}, func(s scene.Scene, view []float32) {
		for _, box := range s[0].Label.(scene.Boxed).Boxes() {
			shown, centre := s[0].ToImage.Inverse().Rect(box), s[0].ToImage.Apply(scene.Centre(size/2, size/2, size, size))
			if shares = append(shares, max(shown.Width(), shown.Height())); len(s) != 1 || shown.Within(scene.Whole).Area() < 0.999*shown.Area() {
				t.Fatalf("%d pieces show the object at %v", len(s), shown)
			}
			if rgb := view[3*(size/2*size+size/2):][:3]; math.Hypot(float64(rgb[0])-centre.X, float64(rgb[1])-centre.Y) > 0.012 {
				t.Fatalf("the view's centre shows %v, want %v", rgb, centre)
			}
		}
	})
	if least, most := slices.Min(shares), slices.Max(shares); least < 0.25 || least > 0.3 || most < 0.8 || most > 0.9 {
		t.Errorf("the objects take from %v to %v of their views", least, most)
	}
}
