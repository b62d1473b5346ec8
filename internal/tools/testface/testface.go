// Package testface stands in for faces in tests. It draws them as squares with a red band on top and a blue one below, and builds a network with
// YuNet's outputs that finds such squares.
package testface

import (
	"image"
	"path/filepath"
	"testing"

	"pupil/augment"
	"pupil/internal/base/random"
	"pupil/internal/tools/testfile"
)

// A face has Cells x Cells square cells. The finder sees those whose cells have 8 pixels times a power of two, and lie at multiples of that.
const Cells = 7

// Points are the eyes, the nose and the corners of the mouth, in cells from a face's corner.
var Points = [5][2]float64{{2.25, 2.5}, {4.75, 2.5}, {3.5, 3.75}, {2.5, 5}, {4.5, 5}}

// Landmarks align a face so that it fills a square.
func Landmarks(side int) (landmarks [5][2]float64) {
	for i, p := range Points {
		landmarks[i] = [2]float64{p[0] * float64(side) / Cells, p[1] * float64(side) / Cells}
	}
	return landmarks
}

// Face is one to draw.
type Face struct {
	Person     int // chooses the pattern between the bands
	Look       int // changes the pattern a little
	X, Y, Cell int // its corner, and the side of a cell, in pixels
}

// Box is the face's left, top, right and bottom.
func (f Face) Box() [4]float64 {
	return [4]float64{float64(f.X), float64(f.Y), float64(f.X + Cells*f.Cell), float64(f.Y + Cells*f.Cell)}
}

// Draw returns a grey image with faces.
func Draw(width, height int, faces ...Face) *augment.Image {
	img := &augment.Image{Width: width, Height: height, Channels: 3, Pix: make([]uint8, width*height*3)}
	for i := range img.Pix {
		img.Pix[i] = 96
	}
	for _, f := range faces {
		for cell := range Cells * Cells {
			colour := f.colour(cell)
			r := image.Rect(0, 0, f.Cell, f.Cell).Add(image.Pt(f.X+cell%Cells*f.Cell, f.Y+cell/Cells*f.Cell))
			for y := r.Min.Y; y < r.Max.Y; y++ {
				for x := r.Min.X; x < r.Max.X; x++ {
					copy(img.Pix[3*(y*width+x):], colour[:])
				}
			}
		}
	}
	return img
}

func (f Face) colour(cell int) [3]uint8 {
	switch cell / Cells {
	case 0:
		return [3]uint8{255, 0, 0}
	case Cells - 1:
		return [3]uint8{0, 0, 255}
	}
	draw := func(look int) uint64 {
		return random.New(random.PurposeTest, uint64(f.Person<<32|look<<8|cell)).Uint64()
	}
	grey := uint8(draw(0)%224 + draw(f.Look+1)%32)
	return [3]uint8{grey, grey, grey}
}

// Turned returns an image after so many clockwise quarter turns.
func Turned(img *augment.Image, quarters int) *augment.Image {
	for range quarters {
		out := &augment.Image{Width: img.Height, Height: img.Width, Channels: 3, Pix: make([]uint8, len(img.Pix))}
		for y := range out.Height {
			for x := range out.Width {
				copy(out.Pix[3*(y*out.Width+x):][:3], img.Pix[3*((img.Height-1-x)*img.Width+y):])
			}
		}
		img = out
	}
	return img
}

// PNG encodes an image.
func PNG(t testing.TB, img *augment.Image) []byte {
	return testfile.PNG(t, img.Drawn(img.Width, img.Height))
}

// Finder writes the network that finds drawn faces, and returns its file.
func Finder(t testing.TB) string {
	file := filepath.Join(t.TempDir(), "finder.onnx")
	testfile.Write(t, file, finder())
	return file
}

// Model writes a face network whose features are the grey levels of an aligned face's pattern, and returns its folder.
func Model(t testing.TB, landmarks bool) string { return writeModel(t, landmarks, model(0)) }

// WideModel is Model with landmarks, and with a layer of 64 channels of which one would do.
func WideModel(t testing.TB) string { return writeModel(t, true, model(64)) }

func writeModel(t testing.TB, landmarks bool, network []byte) string {
	folder := t.TempDir()
	config := map[string]any{"normalize": map[string]any{"mean": []float64{0.5, 0.5, 0.5}, "std": []float64{0.5, 0.5, 0.5}}}
	if landmarks {
		config["landmarks"] = Landmarks(modelSide)
	}
	testfile.Write(t, filepath.Join(folder, "config.json"), testfile.Marshal(t, config))
	testfile.Write(t, filepath.Join(folder, "model.onnx"), network)
	return folder
}
