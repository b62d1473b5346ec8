//go:build slow

package nn_test

import (
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
	"pupil/storage/safetensors"
)

// formula is the noise of testdata/timm_reference.py.
func formula(n, salt int) []float32 {
	const prime = 1<<31 - 1
	values := make([]float32, n)
	for i := range values {
		x := int64(i+7919*salt) * 48271 % prime
		values[i] = float32(x*x%prime%4097)/2048 - 1
	}
	return values
}

// unactivated matches the shifts of the norms that no activation follows.
var unactivated = regexp.MustCompile(`(bn3|blocks\.0\.0\.bn2|dw_start\.bn|pw_proj\.bn)\.bias$`)

// TestNetworksAreTimms holds outputs in evaluation and training, and all gradients, to timm's.
func TestNetworksAreTimms(t *testing.T) {
	const batch, outputs = 4, 5
	r := reference{expect: readFile(t, "testdata/timm.safetensors")}
	for _, tensor := range r.expect.Tensors {
		name, ok := strings.CutSuffix(tensor.Name, "/gradients")
		if !ok {
			continue
		}
		size := map[bool]int{true: 70, false: 64}[strings.HasSuffix(name, "_tf")]
		n := mustNew(t, arch.Config{Architecture: name, Width: 1, Outputs: outputs, Size: size, Channels: 3})
		s, weights := n.NewState(), &safetensors.File{}
		for i, p := range n.Params() {
			values := formula(p.Len, i)
			for j, v := range values {
				switch {
				case p.Kind == graph.Weight:
					values[j] = float32(float64(v) / math.Sqrt(float64(p.Len/p.Shape[0])))
				case strings.HasSuffix(p.Name, ".weight"):
					values[j] = 0.5 + v/8
				case unactivated.MatchString(p.Name):
					values[j] = v / 4
				default:
					values[j] = 3 + v/4
				}
			}
			weights.Tensors = append(weights.Tensors, safetensors.FromFloat32(p.Name, p.Shape, values))
		}
		for _, b := range n.Buffers() {
			weights.Tensors = append(weights.Tensors, safetensors.FromFloat32(b.Name, b.Shape, s.Buffers[b.Offset:][:b.Len]))
		}
		if err := n.Import(s, weights); err != nil {
			t.Fatal(err)
		}
		images := channelsLast(formula(batch*3*size*size, 1000), batch, 3, size*size)
		gradients := n.NewState()
		training, err := train.New(n.Graph(), s, train.Config{
			Batch: batch, Outputs: []graph.Output{graph.Logits}, Gradients: gradients.Params, Statistics: gradients.Buffers,
			Loss: func(y, dy [][]float32) (float64, error) {
				r.check(t, name+"/trained", y[0])
				copy(dy[0], formula(batch*outputs, 1001))
				return 0, nil
			},
		})
		if err == nil {
			err = training.Run(images)
		}
		if err != nil {
			t.Fatal(err)
		}
		compareGradients(t, name, n, gradients, r.tensor(t, tensor.Name))

		s.Buffers = gradients.Buffers
		inference, err := n.NewInference(s, batch)
		if err != nil {
			t.Fatal(err)
		}
		_, logits, err := inference.Run(images)
		if err != nil {
			t.Fatal(err)
		}
		r.check(t, name+"/evaluated", logits)
	}
}

// compareGradients checks each parameter's gradient by its length and its product with noise, which want has in pairs.
func compareGradients(t *testing.T, name string, n *nn.Network, gradients *graph.State, want []float32) {
	t.Helper()
	r, layer := reference{expect: n.Export(gradients)}, 0.0
	var errors []float64
	for i, p := range n.Params() {
		var length, product float64
		values := r.tensor(t, p.Name)
		for j, v := range formula(p.Len, 2000+i) {
			length, product = length+float64(values[j])*float64(values[j]), product+float64(values[j])*float64(v)
		}
		if p.Kind == graph.Weight { // the next norm takes away most of what a norm does, so its gradients count beside its convolution's
			layer = float64(want[2*i])
		}
		size := max(float64(want[2*i]), layer)
		errors = append(errors, max(math.Abs(math.Sqrt(length)-float64(want[2*i])), math.Abs(product-float64(want[2*i+1])))/size)
	}
	// The worst is that of conv_head, whose sums nearly cancel. There PyTorch's own float32 is 1e-3 from its float64.
	slices.Sort(errors)
	if median, worst := errors[len(errors)/2], slices.Max(errors); !(median < tolerance && worst < 1e-2) {
		t.Errorf("%s: gradients differ by %.2g of their length, at worst by %.2g", name, median, worst)
	}
}
