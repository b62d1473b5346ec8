//go:build e2e

package model_test

import (
	"math"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
	"pupil/storage/weights"
	"pupil/worker/model"
	"pupil/worker/nn"
)

// TestHubFeatures holds real weights to the features that timm and transformers compute from the same JPEGs, and their quantized features to these.
func TestHubFeatures(t *testing.T) {
	reference, err := safetensors.Decode(testfile.Read(t, "testdata/features.safetensors"))
	if err != nil {
		t.Fatal(err)
	}
	for _, tensor := range reference.Tensors {
		want, err := tensor.Float32()
		if err != nil {
			t.Fatal(err)
		}
		m, err := model.Open(t.Context(), "hf://"+tensor.Name, weights.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for c, most := range map[nn.FreezeConfig]float64{{}: 0.01, {Quantized: true}: 0.03} {
			frozen, err := m.Network.Freeze(m.State, c)
			if err != nil {
				t.Fatal(err)
			}
			inference, err := frozen.NewInference(nn.InferenceConfig{Batch: tensor.Shape[0]})
			if err != nil {
				t.Fatal(err)
			}
			got, _, err := inference.Run(views(t, m.Config))
			if err != nil {
				t.Fatal(err)
			}
			var difference, length float64
			for i, v := range want {
				difference, length = math.Hypot(difference, float64(got[i]-v)), math.Hypot(length, float64(v))
			}
			if t.Logf("%s, %+v: %.2f%%", tensor.Name, c, 100*difference/length); !(difference < most*length) {
				t.Errorf("that is more than %v%%", 100*most)
			}
		}
	}
}
