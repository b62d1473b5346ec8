// Package graph describes a network as plain data: operations between numbered values, named tensors, and how images are prepared. It computes
// nothing. Package arch builds graphs; inference, training and the exports each have a [Table] of the operations that they know.
//
// A graph is immutable. A pass, such as [Graph.Fold] or [Graph.Fuse], returns another one.
//
// Values are [height, width, channels]. Filters are [R, S, C, K], depthwise ones [R, S, C], and the weights of a linear layer [C, K], so the
// output channel is always last. Names and shapes of tensors are PyTorch's; [Param.Inward] and [Param.Outward] convert.
package graph

import (
	"fmt"
	"slices"
)

// Graph is a network.
type Graph struct {
	Name   string  // of its architecture; "": it has a design of its own
	Values []Shape // value 0 is the image
	Ops    []Op    // in the order in which they run
	Input  Preparation

	// Params and Buffers are in the order of PyTorch's state_dict, which is also their order in a State. Passes leave these lists as they are.
	Params, Buffers []*Param

	// Fixed are the tensors of a transformer. No training changes them, so they keep PyTorch's layout and are used where their file is mapped.
	Fixed []*Param

	Outputs   map[Output]int // their values
	Roundings []Rounding     // of each value, after Round; else nil
	Interface *Interface     // of the ONNX file that a student was made from; nil: none

	IntegerOnly bool // every operation of a rounded graph computes in int8; see package integer

	// SteadyStages says that the batch norms of frozen stages keep their statistics, even if the later ones train.
	SteadyStages bool
}

// Shape is that of a value of one image.
type Shape struct{ H, W, C int }

// Len is the number of elements.
func (s Shape) Len() int { return s.H * s.W * s.C }

// Preparation says how an image becomes value 0; see augment.Config.
type Preparation struct {
	Size, Resize        int
	Interpolation, Crop string
	Mean, Std           []float64 // for pixels from 0 to 1, by channel
}

// Type is what an operation does. Its text is what users are told.
type Type string

// The types that architectures use.
const (
	Conv      Type = "convolution"
	Depthwise Type = "depthwise"
	Linear    Type = "linear"       // x W + b at each pixel
	Add       Type = "add"          // x + y
	Scale     Type = "scale"        // each channel of x times that of y's only pixel
	Mean      Type = "average pool" // over all pixels
	MaxPool   Type = "max pool"
	Shortcut  Type = "shortcut" // every stride-th pixel, with channels of 0 before and after x's
	Upsample  Type = "upsample" // to twice the height and width: bilinear, between the centres of pixels

	Repeat       Type = "repeat"         // each pixel 2 x 2 times
	SpaceToDepth Type = "space to depth" // each block of Stride x Stride pixels becomes one, with the block's channels pixel after pixel
)

// The types that only passes make.
const (
	Swish   Type = "hard swish" // v ReLU6(v+3) / 6
	Sixth   Type = "sixth"      // v / 6
	Product Type = "product"    // x y, of the same shape
	Snap    Type = "snap"       // v as the Rounding of its value has it

	FakeQuantize Type = "fake quantize" // each channel as its Rounding in the Grid has it; training passes the gradient straight through
)

// The types of a task's readout, which ONNX files also have.
const (
	Softmax Type = "softmax" // over the channels
	Sigmoid Type = "sigmoid"
)

// Activation is a function of one number that ends an operation; "": none.
type Activation string

// The activations.
const (
	ReLU        Activation = "ReLU"
	ReLU6       Activation = "ReLU6"
	HardSwish   Activation = "HardSwish"
	HardSigmoid Activation = "HardSigmoid"
)

// Op is an operation: Act(Norm(Type(In) + Bias)), without the parts that are nil.
type Op struct {
	Type Type
	Name string // of PyTorch's module, or of the block that it is in
	In   []int  // a second input of a convolution is added before the activation; see Fuse
	Out  int
	Window
	Act Activation

	Weight, Bias *Param
	Norm         *BatchNorm
	Sub          *Sublayer // of a transformer's operation, which has neither of the three
	Details

	Grid []Rounding // of a FakeQuantize, by channel

	Winograd bool   // training may use Winograd's algorithm, which rounds differently
	Format   Format // of inference; see Quantize
}

// Filters reports whether the operation is a convolution or a linear layer.
func (o Op) Filters() bool {
	return o.Type == Conv || o.Type == Depthwise || o.Type == Grouped || o.Type == Linear
}

// Tensors are the weight and the bias, as far as the operation has them.
func (o Op) Tensors() []*Param {
	return slices.DeleteFunc([]*Param{o.Weight, o.Bias}, func(p *Param) bool { return p == nil })
}

// Window is the square that a convolution or a pool moves over its input.
type Window struct {
	Size, Stride int
	Pad, PadEnd  int // zeros on each side, and how many more below and on the right
	Columns      int // of a window from an ONNX file that is not square, whose Size is its rows; else 0
}

// BatchNorm is Scale (x - Mean) / sqrt(Variance + Epsilon) + Shift.
type BatchNorm struct {
	Scale, Shift, Mean, Variance *Param
	Epsilon                      float32
	Momentum                     float64 // of the running statistics
}

// Output says what of a network a criterion sees.
type Output uint8

// The outputs.
const (
	Logits         Output = iota // [batch, outputs]: what the classifier gives; of a decoder [batch, height, width, outputs]
	Pooled                       // [batch, features]
	Projection                   // [batch, projection]: what a linear layer on the pooled features gives
	FeatureMap                   // [batch, height, width, features]: the last one; only inference gives it
	ProjectedMap                 // [batch, grid, grid, projection]: the projection of the feature map's means over a grid; only training gives it
	ProjectedCells               // [batch, height, width, projection]: likewise, of each of the feature map's cells
)

// Mapped reports whether an output is the projection of a map.
func (o Output) Mapped() bool { return o == ProjectedMap || o == ProjectedCells }

// String is the output's name.
func (o Output) String() string {
	if o > ProjectedCells {
		return fmt.Sprintf("output %d", uint8(o))
	}
	return [...]string{"logits", "pooled", "projection", "feature map", "projected map", "projected cells"}[o]
}

// Value is that of an output, -1 if the network does not have it.
func (g *Graph) Value(o Output) int {
	if o.Mapped() {
		o = Projection
	}
	if v, ok := g.Outputs[o]; ok {
		return v
	}
	return -1
}

// ValuesOf are those of the outputs that the network has, each once.
func (g *Graph) ValuesOf(outputs ...Output) (values []int) {
	for _, o := range outputs {
		if v := g.Value(o); v >= 0 && !slices.Contains(values, v) {
			values = append(values, v)
		}
	}
	return values
}

// Shape is that of an output, and zero if the network does not have it.
func (g *Graph) Shape(o Output) Shape {
	if v := g.Value(o); v >= 0 {
		return g.Values[v]
	}
	return Shape{}
}

// Maker is the operation that makes a value; of the image it is the zero Op.
func (g *Graph) Maker(value int) Op {
	if i := slices.IndexFunc(g.Ops, func(o Op) bool { return o.Out == value }); i >= 0 {
		return g.Ops[i]
	}
	return Op{}
}

// Stages are the operations of the first n stages. A stage begins where a stride makes the maps smaller than they have been. The last one cannot be
// among them.
func (g *Graph) Stages(n int) ([]Op, error) {
	if n == 0 {
		return nil, nil
	}
	side, stages := g.Values[0].H+1, 0
	for i, o := range g.Ops {
		if h := g.Values[o.Out].H; h < side && (stages == 0 && o.Type != Rescale && o.Type != FakeQuantize || o.Stride > 1) {
			if stages == n {
				return g.Ops[:i], nil
			}
			side, stages = h, stages+1
		}
	}
	return nil, fmt.Errorf("%s has %d stages, and the last one must be trained", g.Title(), stages)
}

// Epsilon is that of all batch norms; 0: they differ, or there are none.
func (g *Graph) Epsilon() (epsilon float32) {
	for _, o := range g.Ops {
		if o.Norm != nil && epsilon != 0 && epsilon != o.Norm.Epsilon {
			return 0
		} else if o.Norm != nil {
			epsilon = o.Norm.Epsilon
		}
	}
	return epsilon
}

// Signed reports whether a value may be below 0.
func (g *Graph) Signed(value int) bool {
	for _, o := range slices.Backward(g.Ops) {
		switch {
		case o.Out != value:
		case slices.Contains([]Type{MaxPool, Mean, Shortcut, Upsample, AveragePool, Crop}, o.Type):
			value = o.In[0]
		default:
			return o.Act != ReLU && o.Act != ReLU6 && o.Act != HardSigmoid
		}
	}
	return true
}

// Table has what a consumer of graphs does for each type of operation that it knows.
type Table[F any] map[Type]F

// Check returns an error that names the first operation which the table lacks. It reads "NAME cannot PURPOSE".
func (t Table[F]) Check(g *Graph, purpose string) error {
	for _, o := range g.Ops {
		if _, ok := t[o.Type]; !ok {
			return fmt.Errorf("%s cannot %s: that lacks the operation %q, which it has in %s", g.Title(), purpose, o.Type, o.Name)
		}
	}
	return nil
}

// Title is the network's name in a sentence.
func (g *Graph) Title() string {
	if g.Name == "" {
		return "the network"
	}
	return g.Name
}

// Layer is an operation as a user is told of it. A convolution has its batch norm and activation with it.
type Layer struct {
	Name       string `json:"name"`                 // of PyTorch's module; of an operation without one, its block's
	Kind       string `json:"kind"`                 // its Type
	Kernel     int    `json:"kernel,omitempty"`     // height and width of a window, 0 without one
	Stride     int    `json:"stride,omitempty"`     // of the window
	Activation string `json:"activation,omitempty"` // "" without one

	Shape        [3]int `json:"shape"`         // of the output: height, width, channels
	Parameters   int    `json:"parameters"`    // elements
	MultiplyAdds int64  `json:"multiply_adds"` // of one image, in convolutions, linear layers and attention, padding included
	Bytes        int64  `json:"bytes"`         // of the output of one image
}

// Outline says what an operation is and costs.
func (g *Graph) Outline(o Op) Layer {
	v := g.Values[o.Out]
	l := Layer{
		Name: o.Name, Kind: string(o.Type), Kernel: o.Size, Stride: o.Stride, Activation: string(o.Act),
		Shape: [3]int{v.H, v.W, v.C}, Bytes: 4 * int64(v.Len()),
	}
	if o.Weight != nil {
		l.Parameters = o.Weight.Len
	}
	if o.Filters() {
		l.MultiplyAdds = int64(o.Weight.Len) * int64(v.H*v.W)
	} else if o.Type == MatMul {
		l.MultiplyAdds = int64(v.Len()) * int64(g.Values[o.In[0]].C)
	}
	if o.Bias != nil {
		l.Parameters += v.C
	}
	if o.Norm != nil {
		l.Parameters += 2 * v.C
	}
	if o.Sub != nil {
		l.Parameters, l.MultiplyAdds = o.Sub.Len(), o.Sub.multiplyAdds(g.Values[o.In[0]], v)
	}
	return l
}

// LogitBias returns the bias that adds to each logit exactly what is added to it, or nil if the network ends in another way.
func (g *Graph) LogitBias() *Param {
	if g.Value(Logits) < 0 {
		return nil
	}
	last := g.Maker(g.Value(Logits))
	for last.Type == Mean || last.Type == Crop {
		last = g.Maker(last.In[0])
	}
	if !last.Filters() || last.Act != "" || last.Norm != nil {
		return nil
	}
	return last.Bias
}

// Grid is the height and width of the ProjectedMap: that of the last feature map, up to a bound on what a loss on it costs.
func (g *Graph) Grid() int {
	const most = 4
	return min(g.Shape(FeatureMap).H, most)
}
