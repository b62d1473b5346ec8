package appearance_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/appearance"
	"pupil/internal/data/dataset"
	"pupil/internal/data/matters"
	"pupil/internal/data/target"
	"pupil/internal/tools/testsweep"
	"pupil/storage"
	"pupil/storage/mem"
)

var changes = []appearance.Change{
	{Of: matters.Orientation, View: augment.Config{Flip: 0.5}},
	{Of: matters.Edges, View: augment.Config{Shift: 0.25}},
	{Of: matters.Size, View: augment.Config{Crop: augment.Crop{Scale: [2]float64{0.5, 1}, Ratio: [2]float64{0.75, 1.33}}}},
	{Of: matters.Colour, View: augment.Config{Brightness: 0.2, Contrast: 0.2}},
}

// part is a figure on a grainy belt of 48 x 48 pixels.
type part struct {
	x, y, radius float64
	colour       [3]float64
	wedge        float64 // 1 or -1: a triangle that points right or left; 0: a disc
}

func (p part) draw(r *random.Stream) []byte {
	file := []byte("P6 48 48 255\n")
	for i := range 48 * 48 {
		x, y, grain := (float64(i%48)-p.x)/p.radius, (float64(i/48)-p.y)/p.radius, r.Uniform(50, 70)
		colour := [3]float64{grain, grain, grain}
		if p.wedge == 0 && x*x+y*y < 1 || p.wedge != 0 && p.wedge*x > -1 && 2*math.Abs(y) < 1-p.wedge*x {
			colour = p.colour
		}
		file = append(file, byte(colour[0]), byte(colour[1]), byte(colour[2]))
	}
	return file
}

// line makes the parts of a class out of random ones.
type line func(p *part, class int, r *random.Stream)

func (l line) sample(t *testing.T, o dataset.WriterOptions, images int, seed uint64) appearance.Sample {
	t.Helper()
	r, bucket := random.New(random.PurposeTest, seed), mem.New()
	w, err := dataset.NewWriter(bucket, o)
	for i := 0; err == nil && i < images*len(o.Classes); i++ {
		class := i / images
		p := part{x: r.Uniform(20, 28), y: r.Uniform(20, 28), radius: r.Uniform(7, 12), colour: [3]float64{r.Uniform(150, 250), r.Uniform(150, 250), 40}}
		if l(&p, class, r); o.Task == "" {
			err = w.Add(t.Context(), fmt.Sprint(i, ".ppm"), class, p.draw(r))
		} else {
			err = w.AddSample(t.Context(), dataset.Sample{Name: fmt.Sprint(i, ".ppm"), Label: -1, Target: target.Tagging{Yes: o.Classes[class : class+1]}.Encode()}, p.draw(r))
		}
	}
	return finished(t, w, bucket, err)
}

// finished finishes a dataset, unless writing it has failed, and takes its sample.
func finished(t *testing.T, w *dataset.Writer, bucket storage.Bucket, err error) appearance.Sample {
	t.Helper()
	if err = errors.Join(err, w.Close(t.Context())); err != nil {
		t.Fatal(err)
	}
	data, err := dataset.Open(t.Context(), bucket)
	if err != nil {
		t.Fatal(err)
	}
	s, err := appearance.Of(t.Context(), data)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func classes(n int) (o dataset.WriterOptions) {
	for i := range n {
		o.Classes = append(o.Classes, fmt.Sprintf("class %02d", i))
	}
	return o
}

func confusions(t *testing.T, s appearance.Sample, network *appearance.Network) (found matters.Set, all []appearance.Confusion) {
	t.Helper()
	all, err := s.Confusions(t.Context(), appearance.Findings{Length: 48}, changes, network)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		found |= c.Of
	}
	return found, all
}

func arrows(p *part, class int, _ *random.Stream) { p.wedge = float64(1 - 2*class) }
func sizes(p *part, class int, _ *random.Stream)  { p.radius = 9 + 1.7*float64(class) }

// Each kind of difference is found, and no other is made up, whichever images happen to be drawn.
func TestConfusions(t *testing.T) {
	for name, c := range map[string]struct {
		classes, images int
		line            line
		want, allowed   matters.Set
	}{
		"left and right": {2, 12, arrows, matters.Orientation, 0},
		"sizes":          {3, 24, sizes, matters.Size, matters.Colour},
		"a chip in a corner": {2, 30, func(p *part, class int, r *random.Stream) {
			p.x, p.y, p.radius = 1.5+44*float64(r.IntN(2)), 1.5+44*float64(r.IntN(2)), 1e-9+3*float64(class)
		}, matters.Edges | matters.Size, 0},
		"two of many classes": {12, 16, func(p *part, class int, r *random.Stream) {
			if p.colour = [3]float64{float64(class % 3 * 120), float64(class / 3 % 2 * 240), float64(class / 6 * 240)}; class == 4 || class == 9 {
				p.colour, p.wedge = [3]float64{255, 128, 128}, float64(1-2*(class%2))
			}
		}, matters.Orientation, 0},
		"red and green": {2, 24, func(p *part, class int, _ *random.Stream) { p.colour[class] = 30 }, 0, 0},
		"no difference": {8, 5, func(*part, int, *random.Stream) {}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, seed := range testsweep.Every(10, []uint64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}) {
				if found, all := confusions(t, c.line.sample(t, classes(c.classes), c.images, seed), nil); found&^c.allowed != c.want {
					t.Errorf("seed %d: %+v; want %q", seed, all, c.want)
				}
			}
		})
	}
}

func TestConfusedTags(t *testing.T) {
	_, all := confusions(t, line(arrows).sample(t, dataset.WriterOptions{Task: target.Tags, Classes: []string{"in", "out"}}, 12, 1), nil)
	if len(all) != 1 || all[0].Of != matters.Orientation || all[0].Classes != [2]string{"in", "out"} {
		t.Errorf("%+v", all)
	}
}

// The objects lie anywhere in the images and beside each other, so only their annotations tell the classes apart.
func TestConfusedObjects(t *testing.T) {
	colours := func(p *part, class int, _ *random.Stream) { p.wedge, p.colour[class] = 1, 30 }
	for name, c := range map[string]struct {
		task string
		line line
		want int
	}{
		"boxes of arrows": {target.Boxes, arrows, 1}, "masks of arrows": {target.Masks, arrows, 1},
		"boxes of colours": {target.Boxes, colours, 0}, "masks of colours": {target.Masks, colours, 0},
	} {
		objects, err := c.line.scenes(t, c.task).Objects(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if all, err := objects.Confusions(t.Context(), appearance.Findings{Length: 48}, changes, nil); err != nil || len(all) != c.want || !objects.Labelled() {
			t.Errorf("%s: %+v, %v", name, all, err)
		}
	}
}

// scenes makes images that have a part of each of two classes, one above the other, with their masks or boxes.
func (l line) scenes(t *testing.T, task string) appearance.Sample {
	t.Helper()
	r, bucket, names := random.New(random.PurposeTest), mem.New(), []string{"next", "previous", "background"}
	w, err := dataset.NewWriter(bucket, dataset.WriterOptions{Task: task, Classes: names})
	for i := 0; err == nil && i < 12; i++ {
		file, boxes, mask := []byte("P6 48 96 255\n"), target.Objects{}, target.Mask{Width: 48, Height: 96, Classes: names}
		for half, class := range r.Perm(2) {
			p := part{x: r.Uniform(12, 36), y: r.Uniform(12, 36), radius: r.Uniform(7, 12), colour: [3]float64{r.Uniform(150, 250), r.Uniform(150, 250), 40}}
			l(&p, class, r)
			pixels, y := p.draw(r)[len("P6 48 48 255\n"):], p.y+48*float64(half)
			for rgb := range slices.Chunk(pixels, 3) {
				if mask.Pixels = append(mask.Pixels, 2); rgb[2] == 40 {
					mask.Pixels[len(mask.Pixels)-1] = uint8(class)
				}
			}
			box := target.Rect{p.x - p.radius, y - p.radius, p.x + p.radius, y + p.radius}.Scaled(1.0/48, 1.0/96)
			file, boxes.Boxes = append(file, pixels...), append(boxes.Boxes, target.Box{Class: names[class], Box: box})
		}
		label := map[string]string{target.Boxes: boxes.Encode(), target.Masks: mask.Encode()}[task]
		err = w.AddSample(t.Context(), dataset.Sample{Name: fmt.Sprint(i, ".ppm"), Label: -1, Target: label}, file)
	}
	return finished(t, w, bucket, err)
}

// Against a constant belt, one descriptor tells shades apart in any light. That does not help a student whose own features cannot.
func TestNetworkConvicts(t *testing.T) {
	s := line(func(p *part, class int, _ *random.Stream) {
		shade := 1 - 0.1*float64(class)
		p.colour = [3]float64{200 * shade, 150 * shade, 90 * shade}
	}).sample(t, classes(2), 30, 1)
	if found, all := confusions(t, s, bluest); found != matters.Colour {
		t.Errorf("%+v", all)
	}
}

// bluest has one feature: the highest value of blue.
var bluest = &appearance.Network{View: augment.Config{Size: 48, Channels: 3}, Features: func(view []float32) ([]float32, error) {
	var blue float32
	for pixel := range slices.Chunk(view, 3) {
		blue = max(blue, pixel[2])
	}
	return []float32{blue}, nil
}}

// The classes differ by size, and by a shade of blue that is too faint for the descriptors. Features that see the shade show that crops do no harm.
func TestNetworkAcquits(t *testing.T) {
	s := line(func(p *part, class int, r *random.Stream) {
		sizes(p, class, r)
		p.colour[2] = float64(200 + class)
	}).sample(t, classes(2), 24, 1)
	if found, _ := confusions(t, s, nil); !found.Any(matters.Size) {
		t.Errorf("the descriptors find %q", found)
	}
	if found, _ := confusions(t, s, bluest); found.Any(matters.Size) {
		t.Errorf("with the network, %q", found)
	}
}

func TestConfusionsEnd(t *testing.T) {
	s := line(arrows).sample(t, classes(2), 12, 1)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.Confusions(ctx, appearance.Findings{}, changes, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
