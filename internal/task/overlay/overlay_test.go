package overlay_test

import (
	"bytes"
	"image/color"
	"image/png"
	"reflect"
	"strings"
	"testing"

	"pupil/augment"
	"pupil/internal/data/target"
	"pupil/internal/task/overlay"
)

var black = color.RGBA{A: 255}

func blank(width, height int) *augment.Image {
	return &augment.Image{Width: width, Height: height, Channels: 1, Pix: make([]uint8, width*height)}
}

func TestMaskLeavesTheBackgroundBare(t *testing.T) {
	p := overlay.Mask(blank(40, 20), target.Mask{Width: 4, Height: 1, Classes: []string{"background", "leaf", "rust"}, Pixels: []uint8{0, 0, 0, 1}}, 200)
	inside, edge := p.Image.RGBAAt(180, 50), p.Image.RGBAAt(150, 50)
	if p.Image.Rect.Dy() != 100 || p.Image.RGBAAt(149, 50) != black || inside.R == 0 || edge.R <= inside.R {
		t.Errorf("%v: inside %v, at the edge %v", p.Image.Rect, inside, edge)
	}
	if want := []overlay.Key{{1, "leaf", "25.0%"}}; !reflect.DeepEqual(p.Legend, want) {
		t.Errorf("legend %v", p.Legend)
	}
}

func TestBoxesAreOutlinedAndCounted(t *testing.T) {
	objects := []overlay.Object{{Class: 1, Box: target.Rect{0.25, 0.5, 0.75, 1}, Text: "b 90%"}, {Class: 0, Box: target.Rect{0, 0, 0.1, 0.1}, Crowd: true}}
	p := overlay.Boxes(blank(40, 20), objects, []string{"a", "b"}, 200)
	if p.Image.RGBAAt(50, 75) != overlay.Colour(1) || p.Image.RGBAAt(100, 75) != black || !reflect.DeepEqual(p.Legend, []overlay.Key{{1, "b", "× 1"}}) {
		t.Errorf("edge %v, inside %v, legend %v", p.Image.RGBAAt(50, 75), p.Image.RGBAAt(100, 75), p.Legend)
	}
}

func TestSheetTakesAnyShapeAndName(t *testing.T) {
	var cells []overlay.Cell
	for _, img := range []*augment.Image{blank(1, 1), blank(3000, 1), blank(1, 3000), blank(4, 3), blank(4, 3)} {
		name := strings.Repeat("葉é", 500)
		p, err := overlay.Labels(img, target.Boxes, target.Objects{Boxes: []target.Box{{Class: name, Box: target.Rect{0, 0, 1, 1}, Point: true}}}.Encode(), []string{name})
		if err != nil {
			t.Fatal(err)
		}
		cells = append(cells, overlay.Cell{Title: name, Picture: p})
	}
	var file bytes.Buffer
	if err := overlay.WriteCells(&file, cells); err != nil {
		t.Fatal(err)
	}
	if c, err := png.DecodeConfig(&file); err != nil || c.Width/overlay.CellSide != 4 || c.Height < 700 || c.Height > 850 {
		t.Errorf("%d x %d, %v", c.Width, c.Height, err)
	}
}
