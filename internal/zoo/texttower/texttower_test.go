package texttower_test

import (
	"math"
	"strings"
	"testing"

	"pupil/internal/model"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/texttower"
	"pupil/internal/zoo/weights"
)

func encoder(t *testing.T, name string, longest int) *texttower.Encoder {
	t.Helper()
	m, err := lookup.Open(t.Context(), testmodel.Folder(t, name), weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	design, tensors, err := m.Text()
	if err != nil {
		t.Fatal(err)
	}
	tower, err := texttower.New(design, tensors)
	if err != nil {
		t.Fatal(err)
	}
	e, err := tower.NewEncoder(longest, 1, 2)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// Texts get the probabilities that transformers gives them, however far they are padded.
func TestAgainstTransformers(t *testing.T) {
	for name, side := range map[string]string{"clip": "32/projection", "clip-early": "32/projection", "siglip": "32/pooled"} {
		want := testmodel.Outputs(t, name)
		for _, longest := range []int{7, 12} {
			e := encoder(t, name, longest)
			images, logits := model.Unit(want[side], e.Projection), [2][]float64{}
			for _, ids := range testmodel.Texts {
				text, err := e.Embed(t.Context(), ids)
				if err != nil {
					t.Fatal(err)
				}
				for i := range logits {
					cosine := 0.0
					for k, v := range model.Unit(text, e.Projection) {
						cosine += float64(v * images[i*e.Projection+k])
					}
					logits[i] = append(logits[i], e.Scale*cosine)
				}
			}
			for i := range logits {
				if got := model.Softmax(logits[i])[0]; !(math.Abs(got-float64(want["words"][2*i])) < 1e-6) {
					t.Errorf("%s, image %d: %v, want %v", name, i, got, want["words"][2*i])
				}
			}
		}
	}
}

func TestStrangeToken(t *testing.T) {
	if _, err := encoder(t, "clip", 4).Embed(t.Context(), []int{1000}); err == nil || !strings.Contains(err.Error(), "does not belong") {
		t.Error(err)
	}
}
