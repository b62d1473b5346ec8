//go:build torch

package nn_test

import (
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// makeNetwork saves weights as PyTorch does, and what they compute. Statistics are no longer those of a new network.
const makeNetwork = `
import torch, torchvision
torch.manual_seed(1)
m = torchvision.models.resnet50(num_classes=10)
x = torch.randn(2, 3, 64, 64)
with torch.no_grad():
    for _ in range(3):
        m(x)
    m.eval()
    y = m(x)
torch.save(m.state_dict(), "resnet50.pth")
x.permute(0, 2, 3, 1).contiguous().numpy().tofile("input")
y.numpy().tofile("logits")
`

// TestConverted opens a file as PyTorch writes it, and compares what both networks compute.
func TestConverted(t *testing.T) {
	folder := t.TempDir()
	command := exec.Command("sh", "-c", `python=$(../../../.ci/peers) && cd "$0" && "$python" -c "$1"`, folder, makeNetwork)
	if out, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	m, err := trained.Open(t.Context(), filepath.Join(folder, "resnet50.pth"), weights.Options{Size: 64})
	if err != nil {
		t.Fatal(err)
	}
	if c := m.Config; c.Architecture != "resnet50" || c.Outputs != 10 {
		t.Errorf("it is taken for %+v", c)
	}
	inference, err := m.Network.NewInference(m.State, 2)
	if err != nil {
		t.Fatal(err)
	}
	defer inference.Close()
	_, logits, err := inference.Run(readFloats(t, filepath.Join(folder, "input")))
	if err != nil {
		t.Fatal(err)
	}
	if e := relativeError(t, "logits", logits, readFloats(t, filepath.Join(folder, "logits"))); !(e <= tolerance) {
		t.Errorf("the logits differ by %.2g of the largest", e)
	}
}

// readFloats reads a file of little-endian float32.
func readFloats(t *testing.T, path string) []float32 {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	v := make([]float32, len(data)/4)
	if _, err := binary.Decode(data, binary.LittleEndian, v); err != nil {
		t.Fatal(err)
	}
	return v
}
