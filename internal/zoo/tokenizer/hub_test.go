//go:build hub

package tokenizer_test

import (
	"errors"
	"io/fs"
	"testing"

	"pupil/internal/zoo/lookup"
	"pupil/internal/zoo/tokenizer"
	"pupil/internal/zoo/weights"
	"pupil/storage"
)

// TestHubIds holds the tokenizers of real models to transformers' ids. It downloads no weights.
func TestHubIds(t *testing.T) {
	compare(t, "testdata/hub.json", func(model string) *tokenizer.Tokenizer {
		m, err := lookup.Locate(t.Context(), "hf://"+model, weights.Options{})
		if err != nil {
			t.Fatal(err)
		}
		k, err := tokenizer.Open(func(name string) ([]byte, error) {
			data, err := storage.ReadAll(t.Context(), m.Folder, name, 64<<20)
			if errors.Is(err, storage.ErrNotFound) {
				err = fs.ErrNotExist
			}
			return data, err
		})
		if err != nil {
			t.Fatal(err)
		}
		return k
	})
}
