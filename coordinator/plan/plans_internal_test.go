package plan

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/learn/face"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/testface"
	"pupil/internal/tools/testfile"
	"pupil/internal/tools/testhub"
	"pupil/internal/tools/testmodel"
	"pupil/internal/zoo/stock"
)

// publishStock puts tiny networks into a hub and its cache, under the names of the default ones.
func publishStock(t *testing.T, without ...stock.Model) *testhub.Hub {
	hub := testhub.Use(t)
	for model, folder := range map[stock.Model]string{
		stock.DINOv2: testmodel.Folder(t, "dinov2"), stock.SigLIP: testmodel.Folder(t, "siglip"), stock.OWLViT: testmodel.Folder(t, "owlvit"),
		stock.MediumStudent: writeStudent(t, t.TempDir(), "resnet10", 96),
		stock.LargeStudent:  writeStudent(t, t.TempDir(), "resnet10", 128), {Name: strings.TrimPrefix(face.SFace, "hf://")}: testface.Model(t, true),
	} {
		if !slices.Contains(without, model) {
			publish(t, hub, model, folder)
		}
	}
	return hub
}

// publish puts the files of a folder on the hub under a model's name, and downloads them.
func publish(t *testing.T, hub *testhub.Hub, model stock.Model, folder string) {
	files := map[string][]byte{}
	for _, entry := range must(os.ReadDir(folder)) {
		files[entry.Name()] = testfile.Read(t, filepath.Join(folder, entry.Name()))
	}
	hub.Publish(model.Name, testhub.Model{Files: files})
	must(stock.Open(t.Context(), model.Address(), model, nil))
}

func writeStudent(t *testing.T, folder, architecture string, size int) string {
	return writeNetwork(t, folder, arch.Config{Architecture: architecture, Width: 0.125, Size: size, Channels: 3})
}

func writeNetwork(t *testing.T, folder string, network arch.Config) string {
	c := nn.ModelConfig{
		Config:    network,
		Normalize: &nn.Normalize{Mean: []float64{0.5, 0.5, 0.5}, Std: []float64{0.25, 0.25, 0.25}},
	}
	n := must(nn.New(c.Config))
	weights := n.NewState()
	n.Init(weights, 1)
	return must(folder, nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), n, weights, c, nil))
}
