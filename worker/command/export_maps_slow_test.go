//go:build slow

package command

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testmaps"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

// A safetensors file predicts as its student does, with that one's threshold. Both can be the start of a student for other classes.
func TestExportedMapsOpenAgain(t *testing.T) {
	for _, name := range []string{"masks", "boxes"} {
		s, file := testmaps.New(t, name, "mobilenet_v3_small"), filepath.Join(t.TempDir(), "s.safetensors")
		predict := func(student string) string {
			line, _, err := perform(predictCommand(), s.PNG, student, "-", "--json")
			succeeds(t, err)
			return line
		}
		if uncalibrated := predict(s.Folder); name == "boxes" {
			s.Calibrate(t, 0.8, 0.7, 0.9)
			if predict(s.Folder) == uncalibrated {
				t.Error("the threshold changes nothing")
			}
		}
		exportOf(t, s.Folder, "--out", file)
		if got, want := predict(file), predict(s.Folder); got != want {
			t.Errorf("%s: exported %s, want %s", name, got, want)
		}
		f, err := safetensors.Decode(read(t, file))
		succeeds(t, err)
		if m := f.Metadata; m["image.width"] != "96" || m["image.size"] != "" || name == "boxes" && (m["threshold"] != "0.7" || m["thresholds"] != "[0.8,0.7,0.9]") {
			t.Errorf("%s: metadata %v", name, m)
		}
		startsStudents(t, s.Folder)
		startsStudents(t, file)
	}
}

// startsStudents checks that other students take all that they can of one with a decoder.
func startsStudents(t *testing.T, address string) {
	t.Helper()
	m, err := trained.Open(t.Context(), address, weights.Options{})
	succeeds(t, err)
	for _, other := range []struct {
		left   string
		change func(*arch.Config)
	}{
		{"", func(*arch.Config) {}},
		{"decoder.logits", func(c *arch.Config) { c.Outputs++ }},
		{"decoder.", func(c *arch.Config) { c.Decoder = 12 - c.Decoder }},
		{"decoder.", func(c *arch.Config) { c.Decoder, c.Pyramid = 0, 0 }},
		{"decoder.", func(c *arch.Config) { c.Pyramid = 96 - c.Pyramid }},
	} {
		c, left := m.Config.Config, other.left
		other.change(&c)
		n, err := nn.New(c)
		succeeds(t, err)
		s := n.NewState()
		_, _, err = trained.Start(t.Context(), address, n, s, weights.Options{})
		succeeds(t, err)
		taken := n.Export(s)
		for _, want := range m.Network.Export(m.State).Tensors {
			if got, _ := taken.Lookup(want.Name); (left == "" || !strings.HasPrefix(want.Name, left)) && !slices.Equal(got.Data, want.Data) {
				t.Fatalf("%+v has not taken %s", c, want.Name)
			}
		}
	}
}
