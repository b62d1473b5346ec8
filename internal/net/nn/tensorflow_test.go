package nn_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
)

// TestTensorFlowPadding: of even maps torchvision's padding leaves the last row and column of zeros out, and TensorFlow's the first.
// So one is the other seen in a mirror: with filters and images turned by half a turn both networks compute the same.
func TestTensorFlowPadding(t *testing.T) {
	const size = 64 // all maps are even until the last stride
	for _, name := range []string{"mobilenet_v2", "mobilenet_v3_small", "mobilenet_v3_large"} {
		c := arch.Config{Architecture: name, Width: 0.25, Outputs: 3, Size: size, Channels: 3}
		ours := mustNew(t, c)
		c.Architecture += "_tf"
		theirs := mustNew(t, c)
		s := ours.NewState()
		ours.Init(s, 5)
		r := random.New(random.PurposeTest, 5)
		for i := range s.Buffers {
			s.Buffers[i] = float32(r.Uniform(0.5, 1.5))
		}
		image := noise(size * size * 3)
		want := inferred(t, freeze(t, ours, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: 1}, image)
		straight := inferred(t, freeze(t, theirs, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: 1}, image)
		if e := relativeError(t, "features", straight.Output(graph.Pooled), want.Output(graph.Pooled)); e < 1e-3 {
			t.Errorf("%s: the two paddings differ by %.2g of the largest feature", name, e)
		}
		for _, p := range theirs.Params() {
			if len(p.Shape) == 4 {
				turn(s.Params[p.Offset:][:p.Len], p.Shape[2]*p.Shape[3])
			}
		}
		if name == "mobilenet_v2" { // whose epsilon is another one there
			keepScales(theirs, s)
		}
		turn(image, size*size)
		got := inferred(t, freeze(t, theirs, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: 1}, image)
		if e := relativeError(t, "features", got.Output(graph.Pooled), want.Output(graph.Pooled)); !(e <= tolerance) {
			t.Errorf("%s: features differ by %.2g of the largest", name, e)
		}
	}
}

// turn reverses the order of some parts of v.
func turn(v []float32, parts int) {
	one := len(v) / parts
	for i := range parts / 2 {
		a, b := v[i*one:][:one], v[(parts-1-i)*one:][:one]
		for j := range a {
			a[j], b[j] = b[j], a[j]
		}
	}
}

// keepScales makes batch norms with an epsilon of 1e-3 compute what they did with 1e-5.
func keepScales(n *nn.Network, s *graph.State) {
	params := n.Params()
	for _, b := range n.Buffers() {
		norm, ok := strings.CutSuffix(b.Name, ".running_var")
		if !ok {
			continue
		}
		at := slices.IndexFunc(params, func(p *graph.Param) bool { return p.Name == norm+".weight" })
		for i, v := range s.Buffers[b.Offset:][:b.Len] {
			s.Params[params[at].Offset+i] *= float32(math.Sqrt((float64(v) + 1e-3) / (float64(v) + 1e-5)))
		}
	}
}

// TestHiddenLayer: the classifier is W2 max(W1 x + b1, 0) + b2 of the features x.
func TestHiddenLayer(t *testing.T) {
	n := mustNew(t, arch.Config{Architecture: "mobilenet_v2_tf", Width: 0.25, Outputs: 3, Hidden: 5, Size: 32, Channels: 3})
	s := n.NewState()
	n.Init(s, 6)
	params := n.Params()
	head := params[len(params)-4:]
	if head[0].Name != "classifier.0.weight" || head[2].Name != "classifier.2.weight" {
		t.Fatalf("the classifier begins with %s and %s", head[0].Name, head[2].Name)
	}
	r := random.New(random.PurposeTest, 6)
	for i := head[0].Offset; i < len(s.Params); i++ {
		s.Params[i] = float32(r.Normal())
	}
	i := inferred(t, freeze(t, n, s, infer.FreezeConfig{}), nn.InferenceConfig{Batch: 1}, noise(32*32*3))
	values := i.Output(graph.Pooled)
	for layer := 0; layer < len(head); layer += 2 {
		w, out := s.Params[head[layer].Offset:], slices.Clone(s.Params[head[layer+1].Offset:][:head[layer+1].Len])
		for k := range out {
			for c, v := range values {
				out[k] += v * w[c*len(out)+k]
			}
			if layer == 0 {
				out[k] = max(out[k], 0)
			}
		}
		values = out
	}
	if e := relativeError(t, "logits", i.Output(graph.Logits), values); !(e <= tolerance) {
		t.Errorf("logits %v, want %v", i.Output(graph.Logits), values)
	}
	for want, c := range map[string]arch.Config{
		"only a mobilenet_v2":                {Architecture: "resnet18", Width: 1, Outputs: 3, Hidden: 5, Size: 32, Channels: 3},
		"0 without outputs":                  {Architecture: "mobilenet_v2", Width: 1, Hidden: 5, Size: 32, Channels: 3},
		"hidden is -1; it must be in 0..104": {Architecture: "mobilenet_v2", Width: 1, Outputs: 3, Hidden: -1, Size: 32, Channels: 3},
	} {
		if _, err := nn.New(c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// TestStartWithAnotherClassifier: one of other layers is left out as a whole, and ours begins afresh.
func TestStartWithAnotherClassifier(t *testing.T) {
	for name, theirs := range map[string]arch.Config{
		"mobilenet_v2":       {Hidden: 5},
		"mobilenet_v3_small": {},
	} {
		theirs.Architecture, theirs.Width, theirs.Outputs, theirs.Size, theirs.Channels = name, 0.25, 3, 32, 3
		from := mustNew(t, theirs)
		if name == "mobilenet_v3_small" { // as who replaces torchvision's classifier makes it
			var err error
			if from, err = nn.NewMobileNetV3(arch.MobileNetV3{Width: 0.25, LastChannel: 40}, theirs); err != nil {
				t.Fatal(err)
			}
		}
		weights := from.NewState()
		from.Init(weights, 7)
		theirs.Hidden = 0
		n := mustNew(t, theirs)
		s := n.NewState()
		n.Init(s, 8)
		own := slices.Clone(s.Params)
		left, err := n.Start(s, from.Export(weights))
		if err != nil || !slices.Equal(left, []string{"classifier (other layers)"}) {
			t.Errorf("%s: left %q, %v", name, left, err)
			continue
		}
		params := n.Params()
		at := params[slices.IndexFunc(params, func(p *graph.Param) bool { return strings.HasPrefix(p.Name, "classifier.") })].Offset
		if !slices.Equal(s.Params[:at], weights.Params[:at]) || !slices.Equal(s.Params[at:], own[at:]) {
			t.Errorf("%s: the classifier did not begin anew, or something else did", name)
		}
	}
}
