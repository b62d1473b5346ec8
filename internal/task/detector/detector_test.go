package detector_test

import (
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

var network = detector.Network{Size: 768, Grid: 4, Query: 3}

// words has a class for each of the first two axes of the embeddings. The second class has the third axis as another description.
func words() *detector.Head {
	return &detector.Head{Network: network, Classes: []string{"a", "b"}, Texts: []float32{1, 0, 0, 0, 1, 0, 0, 0, 1}, Counts: []int{1, 2}}
}

type patch struct {
	embedding [3]float32
	box       target.Rect // in its view
}

// view returns the values of one with some patches, whose logits are their embeddings less 8. The other patches show nothing.
func view(patches ...patch) (values []float32) {
	for _, p := range append(patches, make([]patch, 16-len(patches))...) {
		values = append(append(values, p.embedding[:]...), -8)
		for _, edge := range p.box {
			values = append(values, float32(edge-0.5))
		}
	}
	return values
}

func TestFindInTiles(t *testing.T) {
	left, right := detector.Views(2)[1], detector.Views(2)[2]
	in := func(tile, box target.Rect) target.Rect {
		return target.Rect{box[0] - tile[0], box[1], box[2] - tile[0], box[3]}.Scaled(1/tile.Width(), 1/tile.Height())
	}
	large, shared, corner := target.Rect{0.25, 0.25, 0.75, 0.875}, target.Rect{0.47, 0.1, 0.53, 0.2}, target.Rect{0.9, 0, 1, 0.1}
	found := words().Find(slices.Concat(
		view(patch{[3]float32{9, 8, 0}, large}, patch{[3]float32{0, 8.5, 0}, large}),
		view(patch{[3]float32{12, 0, 0}, in(left, large.Within(left))}, patch{[3]float32{0, 0, 8}, in(left, shared)}),
		view(patch{[3]float32{0, 7, 0}, in(right, shared)}, patch{[3]float32{6, 0, 0}, in(right, corner)}),
		view(), view()))
	want := []boxes.Found{{Class: 0, Score: 0.731, Box: large}, {Class: 1, Score: 0.5, Box: shared}, {Class: 0, Score: 0.119, Box: corner}}
	if !slices.EqualFunc(found, want, func(a, b boxes.Found) bool {
		return a.Class == b.Class && math.Abs(a.Score-b.Score) < 1e-3 && a.Box.IoU(b.Box) > 0.999
	}) {
		t.Errorf("%v, want %v", found, want)
	}
}

func TestTiles(t *testing.T) {
	owl := detector.Network{Size: 768, Grid: 24}
	for _, c := range []struct {
		small        float64
		pixels, want int
	}{{0, 4000, 1}, {0.3, 4000, 1}, {0.07, 4000, 2}, {0.05, 4000, 3}, {0.001, 40000, 4}, {0.03, 1100, 2}, {0.03, 640, 1}} {
		if got := owl.Tiles(c.small, c.pixels); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
}

// A strip that is padded to a square must not take the memory of that square.
func TestCutStrip(t *testing.T) {
	strip := &augment.Image{Width: 100_000, Height: 2, Channels: 1, Pix: slices.Repeat([]uint8{200}, 200_000)}
	square, filled := detector.Network{Size: 32, Padded: true}.Cut(strip, detector.Views(1)[0])
	if square.Width != 32 || square.Height != 32 || filled != [2]float64{1, 1.0 / 32} || square.Pix[31] != 200 || square.Pix[32] != 0 {
		t.Errorf("%d x %d pixels, filled %v", square.Width, square.Height, filled)
	}
}

// Each class's threshold follows its own scores, however rare it is, and a class that only has faint boxes is not visible.
func TestSurvey(t *testing.T) {
	images := make([][]boxes.Found, 300)
	for i := range images {
		images[i] = []boxes.Found{{Class: 0, Score: 0.6}, {Class: 1, Score: 0.05}, {Class: 2, Score: 0.08}}
		if i < 3 {
			images[i][1].Score = 0.9
		}
	}
	got := detector.Survey(images, 4)
	want := []detector.Class{{Clearest: 0.6, Threshold: 0.2}, {Clearest: 0.9, Threshold: 0.3}, {Clearest: 0.08, Threshold: 0.1}, {Threshold: 0.1}}
	if !slices.EqualFunc(got, want, func(a, b detector.Class) bool {
		return math.Abs(a.Clearest-b.Clearest)+math.Abs(a.Threshold-b.Threshold) < 1e-9
	}) {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestJudge(t *testing.T) {
	whole, part, other, far := target.Rect{0, 0, 0.5, 0.5}, target.Rect{0, 0, 0.2, 0.2}, target.Rect{0.3, 0.3, 0.5, 0.5}, target.Rect{0.6, 0.6, 1, 1}
	taught := detector.Judge([]boxes.Found{
		{Class: 0, Score: 0.6, Box: whole},
		{Class: 0, Score: 0.3, Box: part},
		{Class: 1, Score: 0.15, Box: part},
		{Class: 0, Score: 0.15, Box: other},
		{Class: 0, Score: 0.15, Box: far},
		{Class: 1, Score: 0.02, Box: far},
	}, []float64{0.2, 0.1})
	want := target.Objects{Boxes: []target.Box{{Class: "a", Box: whole}, {Class: "a", Box: part, Crowd: true}, {Class: "b", Box: part}, {Class: "a", Box: far, Crowd: true}}}
	if got := boxes.Target(taught, words().Classes); got != want.Encode() {
		t.Errorf("%s, want %s", got, want.Encode())
	}
}

// Annotations teach a class that its word misses, and leave alone one that nobody has looked for.
func TestFit(t *testing.T) {
	object, decoy := target.Rect{0.125, 0.125, 0.375, 0.5}, target.Rect{0.5, 0.5, 0.875, 0.875}
	label := target.Objects{Boxes: []target.Box{{Class: "a", Box: object}}, Unsought: []string{"b"}}
	head, r := words(), random.New(random.PurposeTest)
	var values [][]float32
	var examples []detector.Example
	for range 6 {
		values = append(values, view(patch{[3]float32{2, -5, float32(r.Normal())}, object}, patch{[3]float32{5, 1, float32(r.Normal())}, decoy}))
		examples = append(examples, head.NewExample(values[len(examples)], label, 4))
	}
	if found := head.Find(values[0]); len(found) != 1 || found[0].Box != decoy {
		t.Fatalf("the words alone find %v", found)
	}
	fitted, err := head.Fit(t.Context(), examples)
	if err != nil {
		t.Fatal(err)
	}
	if best := fitted.Find(values[0])[0]; best.Box != object || best.Score < 0.5 || slices.ContainsFunc(fitted.Corrections[4:], func(v float32) bool { return v != 0 }) {
		t.Errorf("%v, with the corrections %v", best, fitted.Corrections)
	}
	score, err := head.Validate(t.Context(), examples, nil, func(i int) ([]float32, string, error) { return values[i], label.Encode(), nil })
	if err != nil || score.Value != 1 || score.Images != 6 {
		t.Errorf("%+v, %v", score, err)
	}
}

// Annotations of one class neither silence another, nor take its objects, however much they raise their own scores.
func TestFitSparesOtherClasses(t *testing.T) {
	object, beside := target.Rect{0.25, 0.25, 0.75, 0.75}, target.Rect{0.25, 0.25, 0.75, 0.875}
	annotated := view(patch{[3]float32{6, 5, 0}, object}, patch{[3]float32{}, target.Rect{0, 0, 0.125, 0.125}})
	other := view(patch{[3]float32{6, 8, 0}, object}, patch{[3]float32{6, 5, 0}, beside})
	for _, label := range [][]target.Box{{{Class: "a", Box: object}}, {}} {
		fitted, err := words().Fit(t.Context(), []detector.Example{words().NewExample(annotated, target.Objects{Boxes: label}, 16)})
		if err != nil {
			t.Fatal(err)
		}
		if got, want := fitted.Find(other), []boxes.Found{{Class: 1, Score: 0.5, Box: object}}; !slices.Equal(got, want) {
			t.Errorf("after %v: %v, want %v", label, got, want)
		}
		if best := fitted.Find(annotated)[0]; len(label) > 0 && (best.Class != 0 || best.Score < 0.5) {
			t.Errorf("the annotated object is %v", best)
		}
	}
}

// One annotation of a class does not expose its other objects to a class that has many.
func TestFitSparesScarceClasses(t *testing.T) {
	object := target.Rect{0.25, 0.25, 0.75, 0.75}
	var examples []detector.Example
	var targets []string
	for _, class := range []string{"a", "a", "a", "a", "b"} {
		label := target.Objects{Boxes: []target.Box{{Class: class, Box: object}}}
		values := view(patch{map[string][3]float32{"a": {7, 6, 0}, "b": {0, 0, 9}}[class], object})
		examples, targets = append(examples, words().NewExample(values, label, 16)), append(targets, label.Encode())
	}
	fitted, err := words().Fit(t.Context(), examples)
	if err != nil {
		t.Fatal(err)
	}
	restored := words()
	restored.Restore(fitted.Corrections, targets)
	for _, head := range []*detector.Head{fitted, restored} {
		if found := head.Find(view(patch{[3]float32{6, 8, 0}, object})); len(found) != 1 || found[0].Class != 1 {
			t.Errorf("%v, want one object of b", found)
		}
	}
}

// A crop's name settles the class of its object and of that object's parts, but not that of another thing on it.
func TestSettle(t *testing.T) {
	whole, part, thing := target.Rect{0, 0, 0.5, 0.5}, target.Rect{0, 0, 0.25, 0.25}, target.Rect{0.375, 0.375, 0.5, 0.5}
	values := view(patch{[3]float32{9, 8, 0}, whole}, patch{[3]float32{8, 7, 0}, part}, patch{[3]float32{0, 0, 7.5}, thing})
	head := words()
	head.Classes, head.Counts = []string{"a", "b", "c"}, []int{1, 1, 1}
	heap := detector.Heap{Finder: head, Crops: 4}
	if crops := head.Ambiguous(values, 4); !slices.Equal(crops, []target.Rect{whole}) {
		t.Fatalf("the crops are %v", crops)
	}
	heap.Add(7, values)
	if err := heap.Settle(t.Context(), map[int][]float32{7: {0, 6, 0}}); err != nil {
		t.Fatal(err)
	}
	want := target.Objects{Boxes: []target.Box{{Class: "b", Box: whole}, {Class: "b", Box: part, Crowd: true}, {Class: "c", Box: thing}}}.Encode()
	if got := heap.Targets([]float64{0.1, 0.1, 0.1})[7]; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Similar boxes outvote a crop that was named wrongly.
func TestSettleByVote(t *testing.T) {
	heap, names := detector.Heap{Finder: words(), Crops: 1}, map[int][]float32{}
	for image := range 20 {
		heap.Add(image, view(patch{[3]float32{9, 8, float32(5 * (image % 2))}, target.Rect{0, 0, 0.5, 0.5}}))
		names[image] = []float32{4, float32(8 * (image % 2))}
	}
	names[1] = []float32{1, 0}
	if err := heap.Settle(t.Context(), names); err != nil {
		t.Fatal(err)
	}
	if _, showing := heap.Answers([]float64{0.1, 0.1}, make([]string, 20)); !slices.Equal(showing[1], []int{1, 3, 5, 7, 9, 11, 13, 15, 17, 19}) {
		t.Errorf("the classes have the images %v", showing)
	}
}

// On a quarter of the trained grid, the odds of a large box's side are halved, and its centre moves back by the difference of half a patch.
func TestRescaledBox(t *testing.T) {
	got := detector.Network{Grid: 2, Query: 1, Trained: 8}.Patches(make([]float32, 7), [2]float64{1, 1})[2:]
	if centre, side := float64(got[0]+got[2])/2+0.5, float64(got[2]-got[0]); math.Abs(centre-5.0/16)+math.Abs(side-1.0/3) > 1e-3 {
		t.Errorf("the centre is %v, and the side %v", centre, side)
	}
}
