package masks_test

import (
	"bytes"
	"image"
	"image/png"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task"
	"pupil/internal/task/masks"
	"pupil/internal/tools/testfile"
)

// interpolated is a pixel's logit, as the sum over all cells with a triangle filter.
func interpolated(m *task.Map, x, y, class int) (z float64) {
	weight := func(pixel, pixels, cell, cells int) float64 {
		at := min(max((float64(pixel)+0.5)*float64(cells)/float64(pixels)-0.5, 0), float64(cells-1))
		return max(0, 1-math.Abs(at-float64(cell)))
	}
	for row := range m.Rows {
		for column := range m.Columns {
			z += weight(y, m.Height, row, m.Rows) * weight(x, m.Width, column, m.Columns) * float64(m.Cell(row, column)[class])
		}
	}
	return z
}

func TestPixelsHaveTheLargestInterpolatedLogit(t *testing.T) {
	for _, size := range [][2]int{{400, 23}, {53, 31}, {7, 5}, {3, 2}, {1, 40}} {
		m, r := &task.Map{Rows: 5, Columns: 7, Channels: 3, Width: size[0], Height: size[1]}, random.New(random.PurposeTest)
		for range 5 * 7 * 3 {
			m.Values = append(m.Values, float32(r.Normal()))
		}
		p := masks.Task{}.Predict(task.Outputs{Names: []string{"a", "b", "c"}, Map: m}, task.Options{}).(masks.Prediction)
		for i, got := range p.Mask.Pixels {
			for class := range 3 {
				if x, y := i%m.Width, i/m.Width; interpolated(m, x, y, class) > interpolated(m, x, y, int(got))+1e-6 {
					t.Fatalf("%v: pixel %d, %d is %d, but %d is larger", size, x, y, got, class)
				}
			}
		}
		if want := float64(bytes.Count(p.Mask.Pixels, []byte{1})) / float64(m.Width*m.Height); p.Areas["b"] != want {
			t.Errorf("%v: areas %v, want b at %v", size, p.Areas, want)
		}
	}
}

func strip(classes string, pixels ...uint8) target.Mask {
	return target.Mask{Width: len(pixels), Height: 1, Classes: strings.Fields(classes), Pixels: pixels}
}

func TestPNGHasIndices(t *testing.T) {
	file, err := masks.Prediction{Mask: strip("background a b", 0, 2, 1)}.PNG()
	if err != nil {
		t.Fatal(err)
	}
	m, err := png.Decode(bytes.NewReader(file))
	if err != nil || !slices.Equal(m.(*image.Paletted).Pix, []uint8{0, 2, 1}) {
		t.Fatalf("%v, %v", m, err)
	}
	if !(masks.Task{}).Uncorrected(file) || (masks.Task{}).Uncorrected(testfile.PNG(t, m)) {
		t.Error("a mask that was saved again cannot be told from the prediction")
	}
}

func TestMeanIoU(t *testing.T) {
	s := masks.Task{}.NewScorer()
	for _, pair := range [][2]target.Mask{
		{strip("a b c", 0, 0, 1, 1, 2, 2), strip("fox b a", 2, 1, 1, 1, target.Unknown, 0)},
		{strip("a b c", 0, 0, 0, 0), strip("a b", 0, 1)}, // at another size
		{strip("a b c", 2), strip("a", target.Unknown)},
	} {
		if err := s.Add(masks.Prediction{Mask: pair[0]}, task.Truth{Target: pair[1].Encode()}); err != nil {
			t.Fatal(err)
		}
	}
	score := s.Score()
	if score.Value != (2.0/4+2.0/4)/2 || score.Images != 2 || score.Guessing != 4.0/6/2 || score.Margin <= 0 || !strings.HasSuffix(score.Notes[1], "them: fox") {
		t.Errorf("%+v", score)
	}
}
