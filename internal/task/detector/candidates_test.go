package detector_test

import (
	"fmt"
	"image"
	"math"
	"slices"
	"testing"

	"pupil/augment"
	"pupil/internal/net/yolo"
	"pupil/internal/task"
	"pupil/internal/task/boxes"
	"pupil/internal/task/detector"
)

// listed returns the map of some candidates of two classes, in an image that fills its input of 100 x 100 pixels.
func listed(t *testing.T, c yolo.Convention, table ...float32) *task.Map {
	t.Helper()
	m, err := detector.FromCandidates(c, c.Fit(image.Pt(100, 100), image.Pt(100, 100)), table, 2)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestEachFamilySuppressesInItsOwnWay(t *testing.T) {
	families := []yolo.Convention{yolo.V5, yolo.V8, yolo.X, yolo.Exported, yolo.Generic}
	for name, c := range map[string]struct {
		table []float32
		want  []int // boxes, by family
	}{
		"an IoU of 0.6":           {[]float32{40, 50, 40, 40, 0.9, 0, 50, 50, 40, 40, 0.8, 0}, []int{1, 2, 1, 1, 1}},
		"an IoU of 0.48":          {[]float32{40, 50, 40, 40, 0.9, 0, 54, 50, 40, 40, 0.8, 0}, []int{1, 2, 1, 2, 2}},
		"0.43, or with a pixel":   {[]float32{40, 50, 5, 5, 0.9, 0, 42, 50, 5, 5, 0.8, 0}, []int{2, 2, 1, 2, 2}},
		"two classes in a place":  {[]float32{40, 50, 40, 40, 0.9, 0, 41, 50, 40, 40, 0, 0.8}, []int{2, 2, 1, 2, 2}},
		"two classes in a row":    {[]float32{40, 50, 40, 40, 0.9, 0.8}, []int{1, 1, 1, 2, 1}},
		"alike only once clipped": {[]float32{90, 50, 20, 20, 0.9, 0, 120, 50, 80, 20, 0.8, 0}, []int{2, 2, 2, 1, 1}},
	} {
		for i, family := range families {
			if got := boxes.Decode(listed(t, family, c.table...), 2, 0.25); len(got) != c.want[i] {
				t.Errorf("%s, with %+v: %v, want %d boxes", name, family, got, c.want[i])
			}
		}
	}
}

// A crowd of another class does not push the chosen one out, and the choice does not suppress what the detector has kept.
func TestClassesAreChosenBeforeTheLimit(t *testing.T) {
	table := []float32{40, 50, 40, 40, 0, 0.5, 50, 50, 40, 40, 0, 0.4}
	for i := range 400 {
		table = append(table, float32(2+i%20*5), float32(2+i/20*5), 4, 4, 0.9, 0)
	}
	m := listed(t, yolo.V8, table...)
	if got := len(boxes.Decode(m, 2, 0.25)); got != 300 {
		t.Errorf("%d boxes of all classes, want 300", got)
	}
	for class, want := range map[string]int{"person": 300, "dog": 2} {
		finder, err := detector.NewTrained([]string{"person", "dog"}, []string{class}, nil)
		if err != nil {
			t.Fatal(err)
		}
		finder.Most = m.Most
		predicted, taught := finder.Predict(m, task.Options{Threshold: 0.25}).(boxes.Prediction), finder.Find(detector.NewKeeper(yolo.V8).Keep(m, 2))
		if len(predicted.Boxes) != want || len(taught) != want {
			t.Errorf("%s: %d boxes are predicted and %d taught, want %d", class, len(predicted.Boxes), len(taught), want)
		}
	}
}

func TestNoCrowdHidesTheChosenClass(t *testing.T) {
	for crowd, want := range map[int][3]string{400: {"400 0", "2 0", "400 2"}, 1600: {"1000 0", "2 0", "998 2"}} {
		table := []float32{40, 50, 4, 4, 0, 0.5, 50, 50, 4, 4, 0, 0.4}
		for i := range crowd {
			table = append(table, float32(2+i%40*2), float32(2+i/40*2), 2, 2, 0.9, 0)
		}
		m := listed(t, yolo.Generic, table...)
		for i, classes := range [][]string{{"person"}, {"dog"}, {"person", "dog"}} {
			finder, err := detector.NewTrained([]string{"person", "dog"}, classes, nil)
			if err != nil {
				t.Fatal(err)
			}
			var counts [2]int
			for _, f := range finder.Find(finder.Keeper().Keep(m, 2)) {
				counts[f.Class]++
			}
			if got := fmt.Sprint(counts[0], counts[1]); got != want[i] {
				t.Errorf("%s boxes of %v among %d people, want %s", got, classes, crowd, want[i])
			}
		}
		if full := detector.Full(detector.Keeper{Ample: true}.Keep(m, 2)); full != (crowd > 1000) {
			t.Errorf("%d people fill the list: %t", crowd, full)
		}
	}
}

// The pixels are those of cv2.resize in OpenCV 5.
func TestLetterboxed(t *testing.T) {
	view, err := augment.New(augment.Config{Size: 32, Channels: 1, Mean: []float64{0.5}, Std: []float64{0.25}})
	if err != nil {
		t.Fatal(err)
	}
	img := &augment.Image{Width: 7, Height: 3, Channels: 1}
	for i := range 21 {
		img.Pix = append(img.Pix, uint8(37*i*i))
	}
	grey := slices.Repeat([]float64{yolo.Grey}, 4)
	for c, want := range map[yolo.Convention][]float64{
		yolo.X:  slices.Concat([]float64{37, 173, 124, 146}, grey, grey, grey),
		yolo.V8: slices.Concat(grey, []float64{20, 147, 90, 105, 86, 61, 188, 147}, grey),
	} {
		var got []float64
		for _, v := range detector.Letterboxed(c, c.Fit(image.Pt(7, 3), image.Pt(4, 4)), view, img) {
			got = append(got, math.Round(255*(float64(v)/4+0.5)))
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: %v, want %v", c, got, want)
		}
	}
}
