// Package testdense gives tests small untrained students for masks and boxes, and pictures for them.
package testdense

import (
	"image"
	"image/color"
	"testing"

	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
)

// Network returns a student for the classes leaf and lesion, whose images have a shorter side of 64 pixels. One for boxes finds some in any image.
func Network(t testing.TB, task string) (*nn.Network, *graph.State, nn.ModelConfig) {
	t.Helper()
	c := nn.ModelConfig{
		Architecture: "resnet18", Width: 0.125, Outputs: 2, Size: 64, Channels: 3, Decoder: 8,
		Normalize: &nn.Normalize{Mean: []float64{0.5, 0.5, 0.5}, Std: []float64{0.25, 0.25, 0.25}},
		Task:      task, Classes: []string{"leaf", "lesion"}, Resize: 64,
	}
	if task == target.Boxes {
		c.Outputs += 4
	}
	n, err := nn.New(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	s := n.NewState()
	n.Init(s, 1)
	if ops := n.Graph().Ops; task == target.Boxes {
		bias := ops[len(ops)-1].Bias.Of(s.Params)
		bias[0], bias[1] = -anchor.Prior, -anchor.Prior
	}
	return n, s, c
}

// Folder saves the Network.
func Folder(t testing.TB, task string) string {
	t.Helper()
	folder := t.TempDir()
	n, s, c := Network(t, task)
	if err := nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), n, s, c, nil); err != nil {
		t.Fatal(err)
	}
	return folder
}

// Picture is a PNG with stripes of several colours.
func Picture(t testing.TB, width, height int) []byte {
	t.Helper()
	m := image.NewNRGBA(image.Rect(0, 0, width, height))
	for i := range width * height {
		x, y := i%width, i/width
		m.SetNRGBA(x, y, color.NRGBA{uint8(5 * x), uint8(7 * y), uint8(3 * (x + y)), 255})
	}
	return testfile.PNG(t, m)
}
