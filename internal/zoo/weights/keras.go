package weights

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"pupil/internal/zoo/tfjs"
	"pupil/storage/safetensors"
)

// kerasArchitecture is what Keras' MobileNetV2 is here.
const kerasArchitecture = "mobilenet_v2_tf"

// kerasStrides are those of the blocks of MobileNetV2.
var kerasStrides = []int{1, 2, 1, 2, 1, 1, 2, 1, 1, 1, 1, 1, 1, 2, 1, 1, 1}

// kerasMobileNet takes the weights of Keras' MobileNetV2, and reports its images' size. Each layer is compared with that network's:
// with another activation or padding it would compute something else.
func (m *Model) kerasMobileNet(network *tfjs.Model) (size int, err error) {
	k := keras{model: network, layers: network.Layers, size: imageNetSize}
	if in := k.maybe("InputLayer"); in != nil && len(in.Config.Input) == 4 && in.Config.Input[1] != nil {
		k.size = *in.Config.Input[1]
	}
	size = k.size
	channels := k.conv("features.0.0", "features.0.1", "Conv2D", 3, 2, true)
	for i, stride := range kerasStrides {
		channels = k.block(fmt.Sprintf("features.%d.conv.", i+1), channels, stride, i > 0)
	}
	last := fmt.Sprintf("features.%d", len(kerasStrides)+1)
	k.conv(last+".0", last+".1", "Conv2D", 1, 1, true)
	k.head()
	m.Tensors, m.Epsilon = k.tensors, float32(k.epsilon)
	return size, k.err
}

// keras goes through the layers of a network, of which it expects one after the other. After an error it does nothing.
type keras struct {
	model   *tfjs.Model
	layers  []tfjs.Layer // that are left
	last    string       // the layer before them
	size    int          // height and width of the map
	epsilon float64      // of the batch norms; 0: there was none yet
	tensors []safetensors.Tensor
	err     error
}

// maybe takes the next layer if it is of a class.
func (k *keras) maybe(class string) *tfjs.Layer {
	if k.err != nil || len(k.layers) == 0 || k.layers[0].Class != class {
		return nil
	}
	l := k.layers[0]
	if in := l.Inputs; len(in) > 0 && class != "Add" && !slices.Equal(in, []string{k.last}) {
		return nil
	}
	k.layers, k.last = k.layers[1:], l.Name
	return &l
}

// next takes the next layer, which must be of a class and as the network wants it.
func (k *keras) next(class, want string, right func(c tfjs.Config) bool) tfjs.Layer {
	if k.err != nil {
		return tfjs.Layer{}
	}
	found := "nothing"
	if len(k.layers) > 0 {
		found = fmt.Sprintf("%.80s (%.80s)", k.layers[0].Name, k.layers[0].Class)
	}
	l := k.maybe(class)
	if l == nil || !right(l.Config) {
		k.err = fmt.Errorf("%w: from TensorFlow.js it supports only Teachable Machine's MobileNetV2 for images, which has %s where this one has %s", ErrUnknown, want, found)
		return tfjs.Layer{}
	}
	return *l
}

// conv is a convolution with its batch norm and, perhaps, ReLU6. It returns the number of its outputs.
func (k *keras) conv(name, norm, class string, taps, stride int, active bool) int {
	pad := k.maybe("ZeroPadding2D")
	want := fmt.Sprintf("a %s of %d x %[2]d and stride %d", class, taps, stride)
	l := k.next(class, want, func(c tfjs.Config) bool {
		return slices.Equal(c.Kernel, []int{taps, taps}) && slices.Equal(c.Strides, []int{stride, stride}) && !c.Bias && linearly(c) &&
			(len(c.Dilation) == 0 || slices.Equal(c.Dilation, []int{1, 1})) && k.padded(pad, c, taps, stride)
	})
	k.size = (k.size + stride - 1) / stride
	outputs := 0
	if class == "Conv2D" {
		outputs = k.tensor(name+".weight", l.Name+"/kernel", 4, 3, 2, 0, 1)
	} else {
		outputs = k.tensor(name+".weight", l.Name+"/depthwise_kernel", 4, 2, 3, 0, 1)
	}
	n := k.next("BatchNormalization", "a batch norm", func(c tfjs.Config) bool {
		k.epsilon = cmp.Or(k.epsilon, c.Epsilon)
		return c.Epsilon > 0 && c.Epsilon == k.epsilon
	})
	for _, pair := range [][2]string{{"weight", "gamma"}, {"bias", "beta"}, {"running_mean", "moving_mean"}, {"running_var", "moving_variance"}} {
		k.tensor(norm+"."+pair[0], n.Name+"/"+pair[1], 1, 0)
	}
	if active {
		k.next("ReLU", "ReLU6", func(c tfjs.Config) bool { return c.MaxValue != nil && *c.MaxValue == 6 })
	}
	return outputs
}

func linearly(c tfjs.Config) bool { return c.Activation == "" || c.Activation == "linear" }

// padded reports whether zeros lie around the map as TensorFlow lays them: by the convolution itself, or by a layer before it.
func (k *keras) padded(pad *tfjs.Layer, c tfjs.Config, taps, stride int) bool {
	var text string
	if json.Unmarshal(c.Padding, &text) != nil {
		return false
	}
	if pad == nil {
		return text == "same" || text == "valid" && taps == 1
	}
	zeros := "[[0,1],[0,1]]"
	if k.size%2 == 1 {
		zeros = "[[1,1],[1,1]]"
	}
	var compact bytes.Buffer
	return text == "valid" && taps == 3 && stride == 2 && json.Compact(&compact, pad.Config.Padding) == nil && compact.String() == zeros
}

// block is an inverted residual.
func (k *keras) block(name string, channels, stride int, expands bool) int {
	in, number := k.last, 0
	if expands {
		k.conv(name+"0.0", name+"0.1", "Conv2D", 1, 1, true)
		number++
	}
	part := fmt.Sprint(name, number)
	k.conv(part+".0", part+".1", "DepthwiseConv2D", 3, stride, true)
	outputs := k.conv(fmt.Sprint(name, number+1), fmt.Sprint(name, number+2), "Conv2D", 1, 1, false)
	if stride == 1 && outputs == channels {
		before := k.last
		if l := k.next("Add", "the sum of a block and its input", func(tfjs.Config) bool { return true }); k.err == nil &&
			!slices.Equal(l.Inputs, []string{in, before}) && !slices.Equal(l.Inputs, []string{before, in}) {
			k.err = fmt.Errorf("%w: layer %.80s adds %.80q, and MobileNetV2 %q", ErrUnknown, l.Name, l.Inputs, []string{in, before})
		}
	}
	return outputs
}

// head is what follows on the last map: its mean, and one or two fully connected layers.
func (k *keras) head() {
	k.next("GlobalAveragePooling2D", "the mean of each channel", func(tfjs.Config) bool { return true })
	if len(k.layers) == 0 {
		return
	}
	k.maybe("Dropout")
	name := "classifier.1"
	if l := k.layers; len(l) > 1 && l[0].Config.Activation == "relu" {
		k.dense("classifier.0", "relu")
		k.maybe("Dropout")
		name = "classifier.2"
	}
	k.dense(name, "softmax")
	if k.err == nil && len(k.layers) > 0 {
		k.next("", "its end", func(tfjs.Config) bool { return false })
	}
}

func (k *keras) dense(name, activation string) {
	l := k.next("Dense", "a Dense layer with "+activation, func(c tfjs.Config) bool { return c.Activation == activation })
	outputs := k.tensor(name+".weight", l.Name+"/kernel", 2, 1, 0)
	if l.Config.Bias {
		k.tensor(name+".bias", l.Name+"/bias", 1, 0)
	} else if k.err == nil {
		k.tensors = append(k.tensors, safetensors.FromFloat32(name+".bias", []int{outputs}, make([]float32, outputs)))
	}
}

// tensor adds weights under torchvision's name, with their dimensions in another order, and returns the size of the first.
func (k *keras) tensor(name, theirs string, rank int, order ...int) int {
	if k.err != nil {
		return 0
	}
	w, ok := k.model.Weights[theirs]
	if !ok || len(w.Shape) != rank {
		k.err = fmt.Errorf("%w: its weights %.80s are %v, and must have %d dimensions", tfjs.ErrFormat, theirs, w.Shape, rank)
		return 0
	}
	shape := make([]int, rank)
	for i, d := range order {
		shape[i] = w.Shape[d]
	}
	k.tensors = append(k.tensors, safetensors.FromFloat32(name, shape, permuted(w, order)))
	return shape[0]
}

// permuted are values with their dimensions in another order.
func permuted(w tfjs.Weights, order []int) []float32 {
	steps := make([]int, len(order)) // from an element to the next, by dimension of the result
	for i, d := range order {
		steps[i] = 1
		for _, n := range w.Shape[d+1:] {
			steps[i] *= n
		}
	}
	out := make([]float32, 0, len(w.Values))
	var fill func(dim, at int)
	fill = func(dim, at int) {
		if dim == len(order) {
			out = append(out, w.Values[at])
			return
		}
		for i := range w.Shape[order[dim]] {
			fill(dim+1, at+i*steps[dim])
		}
	}
	fill(0, 0)
	return out
}
