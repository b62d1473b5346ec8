//go:build slow

package trained_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
)

// TestPreparationNowAndEarlier: what is taken where files are silent, and what the builds up to b87f006 took.
func TestPreparationNowAndEarlier(t *testing.T) {
	_, _, f := network(t, arch.Config{Architecture: "resnet10", Width: 0.125, Outputs: 1000, Size: 64, Channels: 3})
	_, _, mobile := network(t, arch.Config{Architecture: "mobilenet_v2", Width: 0.25, Outputs: 1000, Size: 64, Channels: 3})
	const timmConfig = `{"architecture": "resnet10", "pretrained_cfg": {"input_size": [3, 80, 80], "crop_pct": 0.95, "mean": [0, 0, 0], "std": [1, 1, 1]}}`
	hub := folderOf(t, f, "config.json", timmConfig)
	for name, x := range map[string]struct{ place, now, earlier string }{
		"a file":               {write(t, filepath.Join(t.TempDir(), "a.pth"), f), "224 256   0.485", ""},
		"torchvision's second": {write(t, filepath.Join(t.TempDir(), "resnet50-11ad3fa6.pth"), f), "224 232   0.485", "224 256   0.485"},
		"a file of timm's":     {write(t, filepath.Join(t.TempDir(), "a.pth"), timm(mobile)), "224 256 bicubic  0.485", "224 256   0.485"},
		"timm's folder":        {hub, "80 84 bicubic  0", "80 84   0"},
		"the file in it":       {filepath.Join(hub, "model.safetensors"), "80 84 bicubic  0", "224 256   0.485"},
		"the size alone":       {folderOf(t, f, "config.json", `{"size": 112}`), "112 128   0.485", "112 0   none"},
		"the mean alone":       {folderOf(t, f, "config.json", `{"normalize": {"mean": [0, 0, 0], "std": [1, 1, 1]}}`), "224 256   0", "224 0   0"},
		"no preprocessor":      {folderOf(t, transformersMobile(mobile), "config.json", `{"model_type": "mobilenet_v2"}`), "224 256  floor 0.5", "224 0   0.485"},
	} {
		var digests []string
		for i, want := range []string{x.now, x.earlier} {
			m, err := trained.Open(t.Context(), x.place, weights.Options{Earlier: i == 1})
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			c, mean := m.Config, "none"
			if c.Normalize != nil {
				mean = fmt.Sprint(c.Normalize.Mean[0])
			}
			if got := fmt.Sprintf("%d %d %s %s %s", c.Size, c.Resize, c.Interpolation, c.Crop, mean); want != "" && got != want || (m.Revised == "") != (x.earlier == "") {
				t.Errorf("%s, earlier %t: %q, revised %q; want %q", name, i == 1, got, m.Revised, want)
			}
			digests = append(digests, m.Digest+m.Revised)
		}
		if name == "timm's folder" && !strings.HasSuffix(digests[0], "22c0035a377eefc6") { // heads and galleries have it stored
			t.Errorf("%s: the revised digest has changed: %s", name, digests[0][64:])
		}
		if digests[0] != digests[1] {
			t.Errorf("%s: the digests depend on the preparation that is asked for: %q", name, digests)
		}
	}
}
