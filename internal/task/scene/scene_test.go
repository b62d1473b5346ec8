package scene_test

import (
	"context"
	"math"
	"slices"
	"strconv"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/masks"
	"pupil/internal/task/scene"
)

const (
	size          = 32 // of a view
	width, height = 60, 40
)

var classes = []string{"background", "b"}

// targets are of a labelled image, of one in which nobody has looked for b, and of an unlabelled one.
func targets(t scene.Task) []string {
	label := target.Objects{Boxes: []target.Box{
		{Class: classes[0], Box: target.Rect{0.1, 0.1, 0.5, 0.6}}, {Class: "b", Box: target.Rect{0.6, 0.4, 0.8, 0.9}}, {Class: classes[0], Box: target.Rect{0.8, 0, 1, 0.3}, Crowd: true},
	}}.Encode()
	if t.Name() == target.Masks {
		label = target.Mask{Width: 3, Height: 2, Classes: classes, Pixels: []uint8{0, 1, 1, target.Unknown, 0, 1}}.Encode()
	}
	return []string{label, target.Unsought(label, []string{"b"}), ""}
}

// ramps is an image whose red says where a pixel is across, green where it is down, and blue which image it is.
func ramps(number int) *augment.Image {
	m := &augment.Image{Width: width, Height: height, Channels: 3}
	for i := range width * height {
		m.Pix = append(m.Pix, uint8(255*(2*(i%width)+1)/(2*width)), uint8(255*(2*(i/width)+1)/(2*height)), uint8(100*number))
	}
	return m
}

// compose draws scenes of ramps.
func compose(t *testing.T, kind scene.Task, n int) (scenes []scene.Scene, views, plains [][]float32) {
	t.Helper()
	pipeline, err := augment.New(augment.Config{Size: size, Channels: 3, Mean: []float64{0, 0, 0}, Std: []float64{1, 1, 1}})
	if err != nil {
		t.Fatal(err)
	}
	all := targets(kind)
	composer, err := scene.New(scene.Config{
		Task: kind, Classes: classes, Targets: all, Answers: noise(3*4*kind.Kinds(2), -1), Grid: 2,
		Strong: pipeline, Plain: pipeline, Resize: size, Zoom: 1.5, Flip: 0.5, Turn: true, Paste: 0.5,
	})
	if err != nil {
		t.Fatal(err)
	}
	load := func(_ context.Context, number int) (dataset.Sample, *augment.Image, error) {
		return dataset.Sample{Name: strconv.Itoa(number), Target: all[number]}, ramps(number), nil
	}
	for i := range n {
		view, plain := make([]float32, pipeline.Len()), make([]float32, pipeline.Len())
		s, _, err := composer.Compose(t.Context(), load, scene.Slot{Key: augment.Key{Sample: uint64(i)}, Index: i, Number: 2, Next: i % 3}, view, plain)
		if err != nil {
			t.Fatal(err)
		}
		scenes, views, plains = append(scenes, s), append(views, view), append(plains, plain)
	}
	return scenes, views, plains
}

func noise(n int, mean float64) []float32 {
	r, values := random.New(random.PurposeTest, uint64(n)), make([]float32, n)
	for i := range values {
		values[i] = float32(mean + r.Normal())
	}
	return values
}

// A detector's labels take the place of guesses. Images that it has not seen are not learned, and only those with a sure object are pasted.
func TestTaughtScenes(t *testing.T) {
	const annotated, sure, doubtful, unseen = 0, 1, 2, 3
	pipeline, err := augment.New(augment.Config{Size: size, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	rows := boxes.AppendRows(nil, sure, []boxes.Found{{Class: 1, Score: 0.9, Box: target.Rect{0.2, 0.2, 0.6, 0.6}}})
	rows = boxes.AppendRows(rows, doubtful, []boxes.Found{{Class: 1, Score: 0.3, Box: target.Rect{0.2, 0.2, 0.6, 0.6}}})
	all, taught := []string{targets(boxes.Task{})[0], "", "", ""}, boxes.Task{}.Taught(rows, 4, len(classes), boxes.Sure)
	composer, err := scene.New(scene.Config{Task: boxes.Task{}, Classes: classes, Targets: all, Taught: taught, Strong: pipeline, Plain: pipeline, Resize: size, Paste: 1})
	if err != nil {
		t.Fatal(err)
	}
	load := func(_ context.Context, number int) (dataset.Sample, *augment.Image, error) {
		return dataset.Sample{Label: number, Target: all[number]}, &augment.Image{Width: size, Height: size, Channels: 3, Pix: make([]uint8, 3*size*size)}, nil
	}
	var shown [4]int
	for i := range 200 {
		slot := scene.Slot{Key: augment.Key{Sample: uint64(i)}, Index: i, Number: 1 + i%3, Next: i % 4}
		s, sample, err := composer.Compose(t.Context(), load, slot, make([]float32, pipeline.Len()), nil)
		if err != nil {
			t.Fatal(err)
		}
		if shown[sample.Label]++; s[0].Label == nil || s[0].Guessed() != (sample.Label != annotated) || s[1].Taught && s[1].Label != taught[sure] {
			t.Fatalf("scene %d of image %d: %+v", i, sample.Label, s)
		}
	}
	if shown[unseen] > 0 || shown[annotated] < 10 || shown[annotated] > 30 || shown[doubtful] < 50 {
		t.Errorf("the images were shown %v times", shown)
	}
}

// TestPiecesLeadToTheirPixels: each pixel of a view shows the place that its piece says, and so does the plain view.
func TestPiecesLeadToTheirPixels(t *testing.T) {
	scenes, views, plains := compose(t, masks.Task{}, 60)
	pasted, turned := 0, 0
	for i, s := range scenes {
		if pasted += len(s) - 1; s[0].ToImage.Swap {
			turned++
		}
		if (s[0].Label == nil) != (i%2 == 1) {
			t.Errorf("scene %d has the label %v; every other one should have one", i, s[0].Label)
		}
		for pixel := range size * size {
			at := scene.Centre(pixel/size, pixel%size, size, size)
			p := s.At(at)
			want := p.ToImage.Apply(at)
			shows := func(rgb []float32, within float64) bool {
				return math.Hypot(float64(rgb[0])-want.X, float64(rgb[1])-want.Y) < within && (rgb[2] > 0.6) == (p.Label == nil)
			}
			if !want.In(target.Rect{0.05, 0.05, 0.95, 0.95}) {
				continue
			}
			if !shows(views[i][3*pixel:], 0.012) {
				t.Fatalf("scene %d shows %v at %v, want %v", i, views[i][3*pixel:][:3], at, want)
			}
			if q := p.ToPlain.Apply(at); p.Label == nil && (!q.In(scene.Whole) || !shows(plains[i][3*(int(q.Y*size)*size+int(q.X*size)):], 0.05)) {
				t.Fatalf("the plain view of scene %d does not show %v at %v", i, want, q)
			}
		}
	}
	if _, again, _ := compose(t, masks.Task{}, 60); pasted < 15 || turned < 15 || !slices.EqualFunc(views, again, slices.Equal) {
		t.Errorf("%d scenes are pasted and %d turned, or they differ the second time", pasted, turned)
	}
}

func TestInverse(t *testing.T) {
	for _, swap := range []bool{false, true} {
		to := scene.Transform{Swap: swap, Scale: scene.Point{X: -2, Y: 0.5}, Shift: scene.Point{X: 1, Y: 0.25}}
		if r := (target.Rect{0.25, 0, 0.5, 1}); to.Inverse().Rect(to.Rect(r)) != r {
			t.Errorf("%v leads back to %v", r, to.Inverse().Rect(to.Rect(r)))
		}
	}
}

// TestGradients compares each task's gradient with central differences, on labelled and guessed pieces.
func TestGradients(t *testing.T) {
	const side, n, step = 8, 6, 1.0 / 1024
	weights := scene.Parts{Labelled: 2, Guessed: 3}
	for _, kind := range []scene.Task{masks.Task{}, boxes.Task{}} {
		scenes, _, _ := compose(t, kind, n)
		shape := task.Map{Rows: side, Columns: side, Channels: kind.Channels(len(classes), 8)}
		each := side * side * shape.Channels
		values, logits := noise(n*each, 0), slices.Repeat([]task.Map{shape}, n)
		shape.Values = noise(each, 0)
		for cell := range slices.Chunk(shape.Values, shape.Channels) {
			cell[0] += 2.5
			clear(cell[len(classes):])
		}
		for i := range logits {
			logits[i].Values, scenes[i][0].Guess = values[i*each:][:each], &shape
		}
		criterion := kind.Criterion(scene.Settings{ClassWeights: []float64{1, 3}, Confidence: 0.4, Trust: 0.2})
		gradient, scratch := make([]float32, len(values)), make([]float32, len(values))
		if parts := criterion.Evaluate(scenes, logits, gradient, weights); !(parts.Labelled > 0 && parts.Guessed > 0) {
			t.Errorf("%s: the loss is %+v", kind.Name(), parts)
		}
		kinks, tried := 0, 0
		for i, v := range values {
			if i%5 != 0 {
				continue
			}
			at := func(offset float32) float64 {
				values[i] = v + offset
				parts := criterion.Evaluate(scenes, logits, scratch, weights)
				values[i] = v
				return weights.Labelled*parts.Labelled + weights.Guessed*parts.Guessed
			}
			if tried++; math.Abs((at(step)-at(-step))/(2*step)-float64(gradient[i])) > 1e-6+2e-3*math.Abs(float64(gradient[i])) {
				kinks++
			}
		}
		if kinks > 1 { // an edge may cross the true one within a step
			t.Errorf("%s: %d of %d derivatives are wrong", kind.Name(), kinks, tried)
		}
	}
}

// TestUnsoughtClassIsNotBackground: an image without objects teaches that a class is absent only if somebody has looked for that class.
func TestUnsoughtClassIsNotBackground(t *testing.T) {
	for kind, empty := range map[scene.Task]string{
		boxes.Task{}: target.Objects{}.Encode(), masks.Task{}: target.Mask{Width: 1, Height: 1, Classes: classes, Pixels: []uint8{0}}.Encode(),
	} {
		for text, lowered := range map[string]bool{empty: true, target.Unsought(empty, []string{"b"}): false} {
			label, err := kind.Label(text, classes)
			if err != nil {
				t.Fatal(err)
			}
			scenes, _, _ := compose(t, kind, 1)
			piece, channels := scenes[0][0], kind.Channels(len(classes), 8)
			piece.Label = label
			logits, gradient := task.Map{Rows: 4, Columns: 4, Channels: channels, Values: make([]float32, 16*channels)}, make([]float32, 16*channels)
			kind.Criterion(scene.Settings{}).Evaluate([]scene.Scene{{piece}}, []task.Map{logits}, gradient, scene.Parts{Labelled: 1})
			if b := gradient[5*channels+1]; b > 0 != lowered {
				t.Errorf("%s: the gradient of b is %v", text, b)
			}
		}
	}
}
