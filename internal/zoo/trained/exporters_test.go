package trained_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/weights"
)

// exports unpacks the files that testdata/exporters.py has made.
func exports(t *testing.T) string {
	unzipped, err := gzip.NewReader(bytes.NewReader(testfile.Read(t, "testdata/exporters.tar.gz")))
	if err != nil {
		t.Fatal(err)
	}
	for archive, files := tar.NewReader(unzipped), map[string][]byte{}; ; {
		entry, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return folderWith(t, files)
		}
		if err == nil {
			files[entry.Name], err = io.ReadAll(archive)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// TestExporters: one network has PyTorch's features and logits, whichever exporter wrote it. Nothing in config.json says where its features are.
func TestExporters(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(exports(t), "*", "*", "model.onnx"))
	if err != nil || len(files) != 108 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	image := make([]float32, 16*16*3)
	for i := range image {
		image[i] = float32(i%23)/8 - 1
	}
	for _, file := range files {
		folder := filepath.Dir(file)
		name, exporter := filepath.Base(filepath.Dir(folder)), filepath.Base(folder)
		t.Run(name+"/"+exporter, func(t *testing.T) {
			var want struct{ Features, Logits []float32 }
			testfile.JSON(t, testfile.Read(t, filepath.Join(folder, "..", "want.json")), &want)
			if exporter != "optimum" { // which writes its own
				testfile.Write(t, filepath.Join(folder, "config.json"), []byte("{"+halves+"}"))
			}
			if _, ending, _ := strings.Cut(name, "-"); ending == "binary" {
				want.Logits = []float32{0, want.Logits[0]}
			} else if slices.Contains([]string{"scores", "softplus", "pair"}, ending) && exporter != "optimum" {
				want.Logits = nil // nothing says that these scores are those of classes
			}
			m := mustOpen(t, folder, weights.Options{})
			run, err := m.Network.NewInference(m.State, 1)
			if err != nil {
				t.Fatal(err)
			}
			features, logits, err := run.Run(image)
			if err != nil || len(features) != len(want.Features) || !alike(slices.Concat(features, logits), slices.Concat(want.Features, want.Logits)) {
				t.Errorf("got %v and %v, %v; want %v", features, logits, err, want)
			}
		})
	}
}
