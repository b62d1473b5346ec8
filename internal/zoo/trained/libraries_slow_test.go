//go:build slow

package trained_test

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testfile"
	"pupil/internal/zoo/trained"
	"pupil/internal/zoo/weights"
	"pupil/storage/safetensors"
)

// timmV3 gives a MobileNetV3 the names that timm has for it. The last block is a convolution alone, and the first one does not
// expand.
func timmV3(f *safetensors.File, blocks ...int) *safetensors.File {
	pairs := []string{
		`^features\.0\.0`, "conv_stem", `^features\.0\.1`, "bn1", `^classifier\.0`, "conv_head", `^classifier\.3`, "classifier",
	}
	excited := map[int]bool{}
	at, last := 1, 0
	for _, t := range f.Tensors {
		var block int
		if _, err := fmt.Sscanf(t.Name, "features.%d.block.", &block); err == nil && strings.Contains(t.Name, "fc1") {
			excited[block] = true
		}
	}
	for stage, n := range blocks {
		for b := range n {
			parts := []string{"conv_pw", "bn1", "conv_dw", "bn2", "conv_pwl", "bn3"}
			if stage == 0 {
				parts = []string{"conv_dw", "bn1", "conv_pw", "bn2"}
			}
			place := 0
			for i := 0; i < len(parts); i += 2 {
				if i == len(parts)-2 && excited[at] {
					for j, se := range []string{"reduce", "expand"} {
						pairs = append(pairs, fmt.Sprintf(`^features\.%d\.block\.%d\.fc%d\.`, at, place, j+1),
							fmt.Sprintf("blocks.%d.%d.se.conv_%s.", stage, b, se))
					}
					place++
				}
				for j := range 2 {
					pairs = append(pairs, fmt.Sprintf(`^features\.%d\.block\.%d\.%d\.`, at, place, j), fmt.Sprintf("blocks.%d.%d.%s.", stage, b, parts[i+j]))
				}
				place++
			}
			at++
		}
		last = stage + 1
	}
	pairs = append(pairs, fmt.Sprintf(`^features\.%d\.0\.`, at), fmt.Sprintf("blocks.%d.0.conv.", last),
		fmt.Sprintf(`^features\.%d\.1\.`, at), fmt.Sprintf("blocks.%d.0.bn1.", last))
	out := renamed(f, pairs...)
	for i, t := range out.Tensors {
		if t.Name == "conv_head.weight" {
			out.Tensors[i].Shape = append(slices.Clone(t.Shape), 1, 1)
		}
	}
	return out
}

// transformersMobile gives a MobileNetV2 the names of Hugging Face's library.
func transformersMobile(f *safetensors.File) *safetensors.File {
	pairs := []string{`^classifier\.1`, "classifier"}
	both := func(conv, norm, name string) {
		pairs = append(pairs, "^"+conv+`\.`, "mobilenet_v2."+name+".convolution.", "^"+norm+`\.`, "mobilenet_v2."+name+".normalization.")
	}
	both(`features\.0\.0`, `features\.0\.1`, "conv_stem.first_conv")
	both(`features\.1\.conv\.0\.0`, `features\.1\.conv\.0\.1`, "conv_stem.conv_3x3")
	both(`features\.1\.conv\.1`, `features\.1\.conv\.2`, "conv_stem.reduce_1x1")
	both(`features\.18\.0`, `features\.18\.1`, "conv_1x1")
	for i := range 16 {
		block := fmt.Sprintf(`features\.%d\.conv\.`, i+2)
		both(block+`0\.0`, block+`0\.1`, fmt.Sprintf("layer.%d.expand_1x1", i))
		both(block+`1\.0`, block+`1\.1`, fmt.Sprintf("layer.%d.conv_3x3", i))
		both(block+`2`, block+`3`, fmt.Sprintf("layer.%d.reduce_1x1", i))
	}
	return renamed(f, pairs...)
}

// rescaled are the parameters of a network whose batch norms had another epsilon, so that they compute the same.
func rescaled(n *nn.Network, s *graph.State, theirs, ours float64) []float32 {
	params := slices.Clone(s.Params)
	for _, b := range n.Buffers() {
		norm, ok := strings.CutSuffix(b.Name, ".running_var")
		if !ok {
			continue
		}
		p := n.Params()[slices.IndexFunc(n.Params(), func(p *graph.Param) bool { return p.Name == norm+".weight" })]
		for i := range p.Len {
			v := float64(s.Buffers[b.Offset+i])
			params[p.Offset+i] = float32(float64(params[p.Offset+i]) * math.Sqrt((v+ours)/(v+theirs)))
		}
	}
	return params
}

// TestMobileNetsOfLibraries: names, padding and epsilon are those of each library.
func TestMobileNetsOfLibraries(t *testing.T) {
	large, small := []int{1, 2, 3, 4, 2, 3}, []int{1, 2, 3, 2, 3}
	for _, x := range []struct {
		name, architecture, config string // of a folder; config "": the file alone
		want                       string // architecture
		epsilon, ours              float64
	}{
		{"timm", "mobilenet_v3_large", "", "mobilenet_v3_large", 1e-5, 1e-3},
		{"timm", "mobilenet_v3_small", `{"architecture": "mobilenetv3_small_100", "num_classes": 4}`, "mobilenet_v3_small", 1e-5, 1e-3},
		{"timm", "mobilenet_v3_small", `{"architecture": "tf_mobilenetv3_small_100", "num_classes": 4}`, "mobilenet_v3_small_tf", 1e-3, 1e-3},
		{"transformers", "mobilenet_v2", `{"model_type": "mobilenet_v2"}`, "mobilenet_v2_tf", 1e-3, 1e-3},
		{"transformers", "mobilenet_v2", `{"model_type": "mobilenet_v2", "tf_padding": false, "layer_norm_eps": 0.01}`, "mobilenet_v2", 1e-2, 1e-5},
	} {
		n, s, _ := network(t, arch.Config{Architecture: x.architecture, Width: 1, Outputs: 4, Size: 64, Channels: 3})
		r := random.New(random.PurposeTest, 11)
		for i := range s.Buffers {
			s.Buffers[i] = float32(math.Exp(r.Uniform(-12, 1)))
		}
		f := n.Export(s)
		switch {
		case x.name == "transformers":
			f = transformersMobile(f)
		case x.architecture == "mobilenet_v3_large":
			f = timmV3(f, large...)
		default:
			f = timmV3(f, small...)
		}
		place := write(t, filepath.Join(t.TempDir(), "model.safetensors"), f)
		if x.config != "" {
			place = filepath.Dir(place)
			testfile.Write(t, filepath.Join(place, "config.json"), []byte(x.config))
		}
		m, err := trained.Open(t.Context(), place, weights.Options{Size: 64})
		if err != nil {
			t.Errorf("%s %s: %v", x.name, x.architecture, err)
			continue
		}
		if c := m.Config; c.Architecture != x.want || c.Outputs != 4 || !slices.Equal(m.State.Buffers, s.Buffers) {
			t.Errorf("%s %s: other statistics, or %+v", x.name, x.architecture, c)
		}
		want := rescaled(n, s, x.epsilon, x.ours)
		for i, v := range m.State.Params {
			if math.Abs(float64(v-want[i])) > 1e-6*math.Abs(float64(want[i])) {
				t.Errorf("%s %s: parameter %d is %v, want %v", x.name, x.architecture, i, v, want[i])
				break
			}
		}
		started := n.NewState() // also where it starts another network of the kind
		if _, _, err := trained.Start(t.Context(), place, n, started, weights.Options{}); err != nil || !slices.Equal(started.Buffers, s.Buffers) {
			t.Errorf("%s %s: to start from: %v", x.name, x.architecture, err)
		}
	}
}
