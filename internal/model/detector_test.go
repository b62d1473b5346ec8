package model_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/data/images"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/texttower"
	"pupil/internal/zoo/weights"
)

// From an image's file to each patch's logits and box, both detectors compute what transformers does, to the precision of float16.
func TestDetectors(t *testing.T) {
	const width, height = 32, 24
	for _, name := range []string{"owlvit", "owlv2"} {
		folder, want := testmodel.Folder(t, name), testmodel.Outputs(t, name)
		m, err := inference.Open(t.Context(), folder)
		if err != nil {
			t.Fatal(err)
		}
		var patches []float32
		set := images.FromItems(nil, images.Of("image", -1, testfile.PNG(t, testmodel.Image())))
		err = m.Stream(t.Context(), set, model.StreamConfig{Dense: true}, func(r model.Result) error {
			patches = r.Dense.Values
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		texts, query := embedTexts(t, folder), m.Config.Transformer.Query
		var logits []float32
		for i, patch := range slices.Collect(slices.Chunk(patches, query+5)) {
			for _, text := range texts {
				logits = append(logits, float32(vector.Dot(patch[:query], text))+patch[query])
			}
			for k, edge := range patch[query+1:] {
				side := [2]float32{width, height}[k%2]
				if got, want := side*(edge+0.5), min(max(want["boxes"][4*i+k], 0), side); math.Abs(float64(got-want)) > 0.2 {
					t.Errorf("%s: edge %d of patch %d is at %v, want %v", name, k, i, got, want)
				}
			}
		}
		if d := testmodel.Distance(logits, want["logits"]); !(d < 5e-3) {
			t.Errorf("%s: the logits differ by %.2g", name, d)
		}
	}
}

// embedTexts returns the unit vectors of testmodel.Texts.
func embedTexts(t *testing.T, folder string) (all [][]float32) {
	t.Helper()
	source, err := lookup.Open(t.Context(), folder, weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	design, tensors, err := source.Text()
	if err != nil {
		t.Fatal(err)
	}
	tower, err := texttower.New(design, tensors)
	if err != nil {
		t.Fatal(err)
	}
	encoder, err := tower.NewEncoder(tower.Tokens, 0, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, ids := range testmodel.Texts {
		text, err := encoder.Embed(t.Context(), ids)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, model.Unit(text, len(text)))
	}
	return all
}
