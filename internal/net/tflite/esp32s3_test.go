package tflite_test

import (
	"fmt"
	"strings"
	"testing"

	"pupil/internal/net/graph"
	"pupil/internal/net/tflite"
	"pupil/internal/tools/testfile"
)

// Each line of the file has a layer, and the bytes that ESP-NN 1.2.3, compiled for a PC, asked for.
func TestESP32S3Scratch(t *testing.T) {
	for line := range strings.Lines(string(testfile.Read(t, "testdata/esp32s3.txt"))) {
		var (
			o         = graph.Op{Type: graph.Conv}
			in, out   graph.Shape
			depthwise bool
			want      int
		)
		if _, err := fmt.Sscan(line, &depthwise, &in.H, &in.W, &in.C, &out.H, &out.W, &out.C, &o.Size, &o.Stride, &o.Pad, &want); err != nil {
			t.Fatal(err)
		}
		if depthwise {
			o.Type = graph.Depthwise
		}
		if got := tflite.ESP32S3Scratch(&o, in, out); got != want {
			t.Errorf("%d bytes for %s", got, line)
		}
	}
}
