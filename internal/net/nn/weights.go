package nn

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/qat"
	"pupil/storage/safetensors"
)

// ErrWeights says that a file does not hold this network's weights. Test for it with errors.Is.
var ErrWeights = errors.New("the weights do not fit the network")

// tracked is the name of torch's counter of steps, which each batch norm has.
const tracked = ".num_batches_tracked"

// prefixes are what wrappers put before the names of a network's parameters.
var prefixes = [...]string{"module.", "backbone.", "model."}

// Import reads a torchvision state_dict into s, with projection.weight and projection.bias if the network has them. The
// prefixes module., backbone. and model., in any nesting, are taken off names. F64, F16 and BF16 are converted. Every
// parameter and running statistic must be there, with its shape, and nothing else: one error, which wraps ErrWeights,
// counts the tensors that are missing, extra, of another shape or type, or there twice, and names ten at most.
// num_batches_tracked and activation_ranges are optional.
// After an error s is as it was. The state of a transformer keeps the memory of f's tensors, which must not change.
func (n *Network) Import(s *graph.State, f *safetensors.File) error {
	return n.importTensors(s, f.Tensors, func(string) bool { return false })
}

// heads are what stands between the pooled features and a loss, by the beginnings of torchvision's names and ours.
var heads = [...]string{"classifier.", "fc.", "projection.", "decoder."}

// Start is Import of weights that a student starts from. A head, classifier or projection, that only one of the two has does not
// count: the file's is left out, the network's stays as it was. So does a head of other layers, and a layer with another number of
// outputs, such as a classifier of other classes. left says what of the file was not taken, a phrase for each head or layer.
func (n *Network) Start(s *graph.State, f *safetensors.File) (left []string, err error) {
	given := make(map[string]safetensors.Tensor, len(f.Tensors))
	theirs := map[string]bool{}
	for _, t := range f.Tensors {
		name := bare(t.Name)
		given[name], theirs[n.headOf(name)] = t, true
	}
	mine, other := map[string]bool{}, map[string]bool{}
	for _, p := range n.graph.Params {
		mine[n.headOf(p.Name)] = true
	}
	for _, head := range heads {
		if mine[head] && theirs[head] && n.otherLayers(head, given) {
			mine[head], theirs[head] = false, false
			left = append(left, strings.TrimSuffix(head, ".")+" (other layers)")
		}
	}
	for _, p := range n.graph.Params {
		layer, ok := strings.CutSuffix(p.Name, ".weight")
		if !ok || !mine[n.headOf(p.Name)] || n.headOf(p.Name) == "" {
			continue
		}
		if outputs := otherOutputs(p.Shape, given[p.Name], given[layer+".bias"]); outputs > 0 {
			other[layer+".weight"], other[layer+".bias"] = true, true
			left = append(left, fmt.Sprintf("%s (%d outputs, here %d)", layer, outputs, p.Shape[0]))
		}
	}
	for _, head := range heads {
		if theirs[head] && !mine[head] {
			left = append(left, strings.TrimSuffix(head, "."))
		}
	}
	tensors := slices.DeleteFunc(slices.Clone(f.Tensors), func(t safetensors.Tensor) bool {
		name := bare(t.Name)
		head := n.headOf(name)
		return head != "" && !mine[head] || other[name] || name == qat.RangesTensor
	})
	return left, n.importTensors(s, tensors, func(name string) bool {
		head := n.headOf(name)
		return head != "" && !theirs[head] || other[name]
	})
}

// otherLayers reports whether a file's head takes this network's features, and has other layers than the network's.
func (n *Network) otherLayers(head string, given map[string]safetensors.Tensor) bool {
	inputs := map[string]int{}
	for _, p := range n.graph.Params {
		if n.headOf(p.Name) == head && p.Kind == graph.Weight {
			inputs[p.Name] = p.Shape[1]
		}
	}
	same, fits := true, false
	for name, t := range given {
		if n.headOf(name) == head && len(t.Shape) >= 2 {
			same = same && inputs[name] == t.Shape[1]
			fits = fits || t.Shape[1] == n.Features()
			delete(inputs, name)
		}
	}
	return fits && (!same || len(inputs) > 0)
}

// otherOutputs is the number of outputs of a whole linear layer that differs from one of a shape in nothing else; 0: it does not.
func otherOutputs(shape []int, weight, bias safetensors.Tensor) int {
	if len(weight.Shape) < 2 || len(bias.Shape) != 1 || weight.Shape[0] != bias.Shape[0] || !sameInputs(weight.Shape, shape) ||
		weight.Shape[0] == shape[0] {
		return 0
	}
	return weight.Shape[0]
}

// sameInputs reports whether a file's weight takes what a layer of some shape takes. The last layer of a decoder is a convolution of 1 x 1.
func sameInputs(weight, shape []int) bool {
	return len(weight) == 2 && weight[1] == shape[1] || slices.Equal(weight[1:], shape[1:]) && slices.Equal(weight[2:], []int{1, 1})
}

// headOf is the one of heads that a tensor belongs to, or "".
func (n *Network) headOf(name string) string {
	if arch.InClassifier(n.graph.Name, name) {
		return "classifier."
	}
	for _, h := range heads {
		if strings.HasPrefix(name, h) {
			return h
		}
	}
	return ""
}

// importTensors is Import but for tensors that are skipped: those stay.
func (n *Network) importTensors(s *graph.State, tensors []safetensors.Tensor, skip func(name string) bool) error {
	faults := faultList{}
	given := make(map[string]safetensors.Tensor, len(tensors))
	for _, t := range tensors {
		name := bare(t.Name)
		if _, twice := given[name]; twice {
			faults.add("twice", t.Name)
		}
		given[name] = t
	}
	out := n.NewState()
	copy(out.Params, s.Params)
	copy(out.Buffers, s.Buffers)
	for _, b := range n.graph.Buffers {
		if skip(b.Name) {
			continue
		}
		importTensor(b, given, out.Buffers, &faults)
		counter := strings.TrimSuffix(b.Name, ".running_mean") + tracked
		if t, ok := given[counter]; ok {
			if v, err := t.Int64(); err == nil && len(v) == 1 {
				out.Batches = v[0]
			}
			delete(given, counter)
		}
	}
	for _, p := range n.graph.Params {
		if !skip(p.Name) {
			importTensor(p, given, out.Params, &faults)
		}
	}
	for _, p := range n.graph.Fixed {
		out.Fixed = append(out.Fixed, take(p, given, &faults))
	}
	out.Ranges = takeRanges(given, &faults)
	for name, t := range given {
		faults.add("extra", fmt.Sprintf("%s %v", name, t.Shape))
	}
	if err := faults.err(); err != nil {
		return err
	}
	copy(s.Params, out.Params)
	copy(s.Buffers, out.Buffers)
	s.Batches, s.Fixed, s.Ranges = out.Batches, out.Fixed, out.Ranges
	return nil
}

// importTensor takes t out of given and writes it into its part of flat.
func importTensor(t *graph.Param, given map[string]safetensors.Tensor, flat []float32, faults *faultList) {
	if v := take(t, given, faults); v != nil {
		t.Inward(t.Of(flat), v)
	}
}

// take takes t out of given, and returns its values, which may be the file's memory; nil: there is a fault.
func take(t *graph.Param, given map[string]safetensors.Tensor, faults *faultList) []float32 {
	src, ok := given[t.Name]
	if !ok {
		faults.add("missing", fmt.Sprintf("%s %v", t.Name, t.Shape))
		return nil
	}
	delete(given, t.Name)
	if !slices.Equal(src.Shape, t.Shape) {
		faults.add("of a different shape", fmt.Sprintf("%s is %v and must be %v", t.Name, src.Shape, t.Shape))
		return nil
	}
	v, err := src.View()
	if err != nil {
		faults.add("unreadable", err.Error())
	}
	return v
}

func bare(name string) string {
	for {
		before := name
		for _, p := range prefixes {
			name = strings.TrimPrefix(name, p)
		}
		if name == before {
			return name
		}
	}
}

// Export writes a torchvision state_dict: names, shapes, layout and order, with num_batches_tracked. projection.weight
// and projection.bias, if the network has them, come last, followed by the activation_ranges of a student for integers.
func (n *Network) Export(s *graph.State) *safetensors.File {
	f := &safetensors.File{}
	write := func(p *graph.Param, flat []float32) {
		if p != nil {
			f.Tensors = append(f.Tensors, safetensors.FromFloat32(p.Name, p.Shape, p.Outward(p.Of(flat))))
		}
	}
	for _, o := range n.graph.Ops {
		write(o.Weight, s.Params)
		write(o.Bias, s.Params)
		if b := o.Norm; b != nil {
			write(b.Scale, s.Params)
			write(b.Shift, s.Params)
			write(b.Mean, s.Buffers)
			write(b.Variance, s.Buffers)
			f.Tensors = append(f.Tensors, safetensors.FromInt64(strings.TrimSuffix(b.Mean.Name, ".running_mean")+tracked, nil, []int64{s.Batches}))
		}
	}
	for i, v := range s.Fixed {
		f.Tensors = append(f.Tensors, safetensors.FromFloat32(n.graph.Fixed[i].Name, n.graph.Fixed[i].Shape, v))
	}
	if s.Ranges != nil {
		f.Tensors = append(f.Tensors, safetensors.FromFloat32(qat.RangesTensor, []int{len(s.Ranges)}, s.Ranges))
	}
	return f
}

// faultList gathers what is wrong with a file, by kind of fault.
type faultList map[string][]string

func (l *faultList) add(fault, tensor string) { (*l)[fault] = append((*l)[fault], tensor) }

// maxNamed bounds the tensors that an error names.
const maxNamed = 10

// err is nil or one error that counts everything, and names the first of each kind, sorted by name.
func (l *faultList) err() error {
	if len(*l) == 0 {
		return nil
	}
	var parts []string
	each := maxNamed / len(*l)
	for _, fault := range []string{"missing", "extra", "of a different shape", "twice", "unreadable"} {
		tensors := (*l)[fault]
		if len(tensors) == 0 {
			continue
		}
		slices.Sort(tensors)
		part := fmt.Sprintf("%d %s: %s", len(tensors), fault, strings.Join(tensors[:min(each, len(tensors))], ", "))
		if more := len(tensors) - each; more > 0 {
			part += fmt.Sprintf(" and %d more", more)
		}
		parts = append(parts, part)
	}
	return fmt.Errorf("%w: %s; use a file of the same architecture, width, outputs and channels, "+
		"or change the model's config to the file's", ErrWeights, strings.Join(parts, "; "))
}
