package weights

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/net/onnxfile"
	"pupil/internal/tools/testonnx"
)

// TestPublishedFaceNetworks lets a network with random weights have each hash.
func TestPublishedFaceNetworks(t *testing.T) {
	b := testonnx.New(1, 13, 1, 3, 112, 112)
	f, err := onnxfile.Decode(b.File(testonnx.ResNet(b)...), nil)
	if err != nil {
		t.Fatal(err)
	}
	for i, n := range faceNetworks {
		m, black, white := &Model{File: "renamed.onnx"}, -1.0, 1.0
		if err := m.describeONNX(f, n.sha256, sidecars{}, false); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			black, white = 0, 255
		}
		c := m.Config
		if mean, std := c.Normalize.Mean[1], c.Normalize.Std[1]; math.Abs(-mean/std-black)+math.Abs((1-mean)/std-white) > 1e-9 || c.BGR || c.Size != 112 ||
			c.Landmarks[2] != [2]float64{56.0252, 71.7366} {
			t.Errorf("%s: %+v, %+v", n.file, c, c.Normalize)
		}
	}
	const sface = "face_recognition_sface_2021dec"
	if got := preferred([]string{sface + "_int8.onnx", sface + ".onnx", sface + "_int8bq.onnx"}); !slices.Equal(got, []string{sface + ".onnx"}) {
		t.Errorf("of OpenCV's repository, %v", got)
	}
}
