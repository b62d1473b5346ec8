package model_test

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/model/inference"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testonnx"
)

// Release 0.5.0 took this network's 10 scores for its features. Its heads and galleries name the digest of the files, at some size.
func TestHeadsOfScoresStillMatch(t *testing.T) {
	b, folder := testonnx.New(1, 17, 0, 3, 0, 0), t.TempDir()
	network, config := b.File(testonnx.ResNet(b)...), []byte(`{"size": 30, "normalize": {"mean": [0, 0, 0], "std": [1, 1, 1]}}`)
	testfile.Write(t, filepath.Join(folder, "model.onnx"), network)
	testfile.Write(t, filepath.Join(folder, "config.json"), config)
	sum := func(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }
	old := sum([]byte(sum(config) + "  config.json\n" + sum(network) + "  model.onnx\n"))
	for size, digest := range map[int]string{30: old, 60: sum([]byte(old + " at 60 pixels"))} {
		m, err := inference.Open(t.Context(), folder)
		if err != nil {
			t.Fatal(err)
		}
		if m.Digest == old || m.Network.Features() != 48 {
			t.Errorf("%d features with the digest %s", m.Network.Features(), m.Digest)
		}
		err = m.Match(t.Context(), digest)
		if err != nil || m.Digest != digest || m.Network.Features() != 10 || m.Config.Size != size || !strings.Contains(fmt.Sprint(m.Notes), "network's scores") {
			t.Errorf("%d features at %d pixels, %q, %v", m.Network.Features(), m.Config.Size, m.Notes, err)
		}
	}
}
