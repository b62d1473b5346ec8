//go:build hub

package trained_test

import (
	"maps"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"pupil/internal/model"
	"pupil/internal/model/inference"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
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
		m, err := trained.Open(t.Context(), "hf://"+tensor.Name, weights.Options{})
		if err != nil {
			t.Fatal(err)
		}
		for c, most := range map[infer.FreezeConfig]float64{{}: 0.01, {Quantized: true}: 0.03} {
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
			d := testmodel.Distance(got, want)
			if t.Logf("%s, %+v: %.2f%%", tensor.Name, c, 100*d); !(d < most) {
				t.Errorf("that is more than %v%%", 100*most)
			}
		}
	}
}

// TestHubWords holds SigLIP's probabilities of some texts to those that transformers computes from the same JPEGs.
func TestHubWords(t *testing.T) {
	var want map[string][]float64
	testfile.JSON(t, testfile.Read(t, "testdata/words.json"), &want)
	m, err := inference.Open(t.Context(), "hf://google/siglip-base-patch16-224")
	if err != nil {
		t.Fatal(err)
	}
	c, _, err := m.Describe(t.Context(), model.Words{Classes: slices.Sorted(maps.Keys(want)), Prompts: []string{"{}"}, Threads: 2})
	if err != nil {
		t.Fatal(err)
	}
	r, err := m.NewRunner(3)
	if err != nil {
		t.Fatal(err)
	}
	out, err := r.Run(views(t, m.Config))
	if err != nil {
		t.Fatal(err)
	}
	for image, pooled := range slices.Collect(slices.Chunk(out.Pooled, m.Network.Features())) {
		for i, got := range c.Probabilities(pooled, nil) {
			if want := want[c.Classes[i]][image]; !(math.Abs(got/want-1) < 0.001) {
				t.Errorf("image %d, %q: %.4g, want %.4g", image, c.Classes[i], got, want)
			}
		}
	}
}

// TestImageTower: SigLIP without its text tower is less than half as large, and the same model to a job.
func TestImageTower(t *testing.T) {
	whole, err := lookup.Open(t.Context(), "hf://google/siglip-base-patch16-224", weights.Options{})
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	o := weights.Options{Copy: testbucket.Folder(t, folder)}
	if o.SHA256, err = whole.SHA256(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := lookup.CopyImageTower(t.Context(), whole.Pinned(), o); err != nil {
		t.Fatal(err)
	}
	if file, err := os.Stat(filepath.Join(folder, whole.File)); err != nil || file.Size() > 380e6 {
		t.Fatalf("the copy: %v, %v", file, err)
	}
	t.Setenv("HF_HUB_OFFLINE", "1")
	t.Setenv("HF_HUB_CACHE", t.TempDir())
	tower, err := lookup.Open(t.Context(), whole.Pinned(), o)
	if err != nil {
		t.Fatal(err)
	}
	if tower.Digest != whole.Digest || !reflect.DeepEqual(tower.Tensors, whole.Tensors) {
		t.Error("the copy is another model")
	}
}
