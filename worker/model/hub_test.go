//go:build e2e

package model_test

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/storage/safetensors"
	"pupil/storage/weights"
	"pupil/worker/model"
	"pupil/worker/nn"
)

// fetched is a folder with a model of the Hugging Face hub, which is downloaded once.
func fetched(t *testing.T, name string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	folder, files := filepath.Join(cache, "pupil", "test-models", name), []string{"config.json", "model.safetensors"}
	if !strings.HasPrefix(name, "timm/") {
		files = append(files, "preprocessor_config.json")
	}
	for _, file := range files {
		url := cmp.Or(os.Getenv("HF_ENDPOINT"), "https://huggingface.co") + "/" + name + "/resolve/main/" + file
		for range 3 { // a hub fails now and then
			if err = download(url, filepath.Join(folder, file)); err == nil {
				break
			}
		}
		if err != nil {
			t.Fatalf("download %s: %v", url, err)
		}
	}
	return folder
}

func download(url, file string) error {
	if _, err := os.Stat(file); err == nil {
		return nil
	}
	answer, err := http.Get(url)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return errors.New(answer.Status)
	}
	data, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	part := fmt.Sprint(file, ".", os.Getpid())
	if err := os.WriteFile(part, data, 0o644); err != nil {
		return err
	}
	return os.Rename(part, file)
}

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
		m, err := model.Open(t.Context(), fetched(t, tensor.Name), weights.Options{})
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
