package graph

import (
	"math"
	"testing"
)

// The other resamplings are compared with whole networks of transformers and timm. The values here are those of PyTorch 2.16's
// interpolate(scale_factor=2.1/3, mode="bicubic").
func TestOffsetResampling(t *testing.T) {
	got := Offset.along(Offset.along([]float32{1, 4, 2, 0, -3, 5, 7, 1, 1}, 3, 2, 1), 3, 2, 2)
	for i, want := range []float64{0.98615, 2.75775, 3.44577, 1.08025} {
		if math.Abs(float64(got[i])-want) > 1e-5 {
			t.Fatal(got)
		}
	}
}
