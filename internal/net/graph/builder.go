package graph

import "cmp"

// Builder makes a graph, operation by operation. Its methods take values and return the new one.
type Builder struct {
	*Graph
	Block string // the name of operations that have none of their own

	Epsilon  float32 // of batch norms
	Momentum float64
	Winograd bool // see Op

	// TensorFlow pads convolutions of stride 2 so that the map is halved, with what is odd at the end (padding "same"): of an even
	// map other pixels are left out than in PyTorch.
	TensorFlow bool
}

// NewBuilder begins a graph for square images, with PyTorch's defaults for batch norms.
func NewBuilder(size, channels int) *Builder {
	return &Builder{Graph: &Graph{Values: []Shape{{size, size, channels}}, Outputs: map[Output]int{}}, Epsilon: 1e-5, Momentum: 0.1}
}

// Op adds an operation whose output has a shape.
func (b *Builder) Op(o Op, s Shape) int {
	o.Out = len(b.Values)
	o.Name = cmp.Or(o.Name, b.Block)
	b.Values, b.Ops = append(b.Values, s), append(b.Ops, o)
	return o.Out
}

// Param adds a parameter with PyTorch's name and shape.
func (b *Builder) Param(name string, kind Kind, init Init, shape ...int) *Param {
	return add(&b.Params, name, kind, init, shape...)
}

func add(list *[]*Param, name string, kind Kind, init Init, shape ...int) *Param {
	p := &Param{Name: name, Shape: shape, Offset: Len(*list), Len: 1, Kind: kind, Index: len(*list), Init: init}
	for _, d := range shape {
		p.Len *= d
	}
	*list = append(*list, p)
	return p
}

// Filter describes a convolution. Its padding keeps the size of the map at stride 1.
type Filter struct {
	Name, Norm            string // of the modules; without Norm it has a bias
	Outputs, Size, Stride int
	Depthwise             bool
	Act                   Activation
}

// Conv adds a convolution with its batch norm and activation.
func (b *Builder) Conv(x int, f Filter) int {
	v := b.Values[x]
	o := Op{Type: Conv, Name: f.Name, In: []int{x}, Size: f.Size, Stride: f.Stride, Pad: (f.Size - 1) / 2, Act: f.Act, Winograd: b.Winograd}
	if b.TensorFlow && f.Stride == 2 && v.H%2 == 0 {
		o.Pad, o.PadEnd = o.Pad-1, 1
	}
	if f.Depthwise {
		o.Type, v.C = Depthwise, 1
	}
	o.Weight = b.Param(f.Name+".weight", Weight, Kaiming(f.Outputs*f.Size*f.Size), f.Outputs, v.C, f.Size, f.Size)
	if f.Norm == "" {
		o.Bias = b.Param(f.Name+".bias", Bias, Init{}, f.Outputs)
		return b.Op(o, o.Over(v, f.Outputs))
	}
	o.Norm = &BatchNorm{
		Scale:    b.Param(f.Norm+".weight", Norm, Init{Value: 1}, f.Outputs),
		Shift:    b.Param(f.Norm+".bias", Norm, Init{}, f.Outputs),
		Mean:     add(&b.Buffers, f.Norm+".running_mean", Norm, Init{}, f.Outputs),
		Variance: add(&b.Buffers, f.Norm+".running_var", Norm, Init{Value: 1}, f.Outputs),
		Epsilon:  b.Epsilon, Momentum: b.Momentum,
	}
	return b.Op(o, o.Over(v, f.Outputs))
}

// Over is the shape that the window makes of another.
func (w Window) Over(s Shape, channels int) Shape {
	side := func(n, size int) int { return (n+2*w.Pad+w.PadEnd-size)/w.Stride + 1 }
	return Shape{side(s.H, w.Size), side(s.W, cmp.Or(w.Columns, w.Size)), channels}
}

// Linear adds a fully connected layer. Where PyTorch has a convolution of 1 x 1 for it, more is 1, 1.
func (b *Builder) Linear(x int, name string, outputs int, act Activation, weight, bias Init, more ...int) int {
	v := b.Values[x]
	return b.Op(Op{
		Type: Linear, Name: name, In: []int{x}, Act: act,
		Weight: b.Param(name+".weight", Weight, weight, append([]int{outputs, v.C}, more...)...),
		Bias:   b.Param(name+".bias", Bias, bias, outputs),
	}, Shape{v.H, v.W, outputs})
}

// Add adds the end of a residual block, whose branch is x.
func (b *Builder) Add(x, y int, act Activation) int {
	return b.Op(Op{Type: Add, In: []int{x, y}, Act: act}, b.Values[x])
}

// Scale adds the product of x's channels with those of a single pixel.
func (b *Builder) Scale(x, by int) int { return b.Op(Op{Type: Scale, In: []int{x, by}}, b.Values[x]) }

// Mean adds the mean of all pixels.
func (b *Builder) Mean(x int) int {
	return b.Op(Op{Type: Mean, In: []int{x}}, Shape{1, 1, b.Values[x].C})
}

// Softmax adds a softmax over the channels.
func (b *Builder) Softmax(x int, name string) int {
	return b.Op(Op{Type: Softmax, Name: name, In: []int{x}}, b.Values[x])
}

// MaxPool adds the maximum of each window.
func (b *Builder) MaxPool(x int, name string, size, stride int) int {
	w := Window{Size: size, Stride: stride, Pad: (size - 1) / 2}
	return b.Op(Op{Type: MaxPool, Name: name, In: []int{x}, Window: w}, w.Over(b.Values[x], b.Values[x].C))
}

// Shortcut adds a shortcut without weights.
func (b *Builder) Shortcut(x, channels, stride int) int {
	w := Window{Size: 1, Stride: stride}
	return b.Op(Op{Type: Shortcut, In: []int{x}, Window: w}, w.Over(b.Values[x], channels))
}

// Upsample adds a map of twice the height and width.
func (b *Builder) Upsample(x int) int {
	v := b.Values[x]
	return b.Op(Op{Type: Upsample, In: []int{x}}, Shape{2 * v.H, 2 * v.W, v.C})
}

// Repeat is Upsample without interpolation.
func (b *Builder) Repeat(x int) int {
	v := b.Values[x]
	return b.Op(Op{Type: Repeat, In: []int{x}}, Shape{2 * v.H, 2 * v.W, v.C})
}

// SpaceToDepth adds a map with a pixel for each block of some side.
func (b *Builder) SpaceToDepth(x, side int) int {
	if side == 1 {
		return x
	}
	v := b.Values[x]
	return b.Op(Op{Type: SpaceToDepth, In: []int{x}, Stride: side}, Shape{v.H / side, v.W / side, v.C * side * side})
}

// Concat adds a map with the channels of several.
func (b *Builder) Concat(maps ...int) int {
	s := b.Values[maps[0]]
	for _, v := range maps[1:] {
		s.C += b.Values[v].C
	}
	return b.Op(Op{Type: Concat, In: maps}, s)
}

// Pool makes x the feature map, and its mean the pooled features.
func (b *Builder) Pool(x int) int {
	b.Block = "avgpool"
	b.Outputs[FeatureMap], b.Outputs[Pooled] = x, b.Mean(x)
	return b.Outputs[Pooled]
}
