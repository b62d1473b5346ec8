//go:build slow

package plan

import (
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"math"
	"path/filepath"
	"slices"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
)

// Only one of the frames shows an object, and the first glance misses that frame.
func TestRareObjectsAreMeasured(t *testing.T) {
	const side, object = 672, 154
	folder, teacher := t.TempDir(), filepath.Join(t.TempDir(), "best.onnx")
	testfile.Write(t, teacher, testonnx.Spotter(8))
	for i := range 32 {
		frame := image.NewPaletted(image.Rect(0, 0, side, side), color.Palette{color.Gray{uint8(100 + i)}, color.RGBA{60, 90, 220, 255}})
		if i == 3 {
			draw.Draw(frame, image.Rect(385, 217, 385+object, 217+object), image.NewUniform(frame.Palette[1]), image.Point{}, draw.Src)
		}
		testfile.Write(t, filepath.Join(folder, fmt.Sprintf("%02d.png", i)), testfile.PNG(t, frame))
	}
	d := packed(t, Config{Pictures: folder, Task: "boxes", Classes: []string{"square"}, Teacher: teacher, Detector: true}).d
	if got := d.survey.objects.small * side; math.Abs(got-object) > 1 {
		t.Errorf("the objects have %.0f pixels, want %d", got, object)
	}
}

func TestEmptyFramesDoNotHideObjects(t *testing.T) {
	targets := slices.Repeat([]string{target.Objects{}.Encode()}, 5000)
	targets[7] = target.Objects{Boxes: []target.Box{{Class: "drone", Box: target.Rect{0, 0, 0.125, 0.125}}}}.Encode()
	if got := sizesOf(target.Boxes, targets); got.small != 0.125 {
		t.Errorf("%+v, want an eighth", got)
	}
}

// A square of 90 pixels in 1920 x 1080 is a twelfth of the shorter side.
func TestSizesOfBoxesInWideImages(t *testing.T) {
	label := target.Objects{Boxes: []target.Box{{Class: "drone", Box: target.Rect{0, 0, 90.0 / 1920, 90.0 / 1080}}}}.Encode()
	for _, aspect := range []float64{16.0 / 9, 9.0 / 16} {
		if o := sizesOf(target.Boxes, []string{label}).in(target.Boxes, aspect); math.Abs(12*o.small-1) > 0.01 || o.large != o.small {
			t.Errorf("at %v, the sizes are %+v", aspect, o)
		}
	}
}
