package testonnx

import "math"

// Network is a file, with the shape of an image that it takes.
type Network struct {
	Name                    string
	File                    []byte
	Batch                   int // 0: any
	Height, Width, Channels int
}

// Size is the side of the images of Networks.
const Size = 30

// Networks are a few blocks of each family.
func Networks() (list []Network) {
	for i, n := range []struct {
		name         string
		opset, batch int
		build        func(b *Builder) []string
	}{
		{"resnet", 17, 0, ResNet},
		{"resnet with a fixed batch", 13, 3, ResNet},
		{"efficientnet", 17, 0, efficientNet},
		{"mobilenet", 14, 1, mobileNet},
		{"densenet", 13, 0, denseNet},
		{"convnext", 20, 0, convNeXt},
		{"convnext at opset 13", 13, 0, convNeXt},
		{"attention", 13, 0, attention},
		{"face", 13, 1, Face},
		{"detector", 13, 0, detector},
		{"pools and norms", 18, 0, poolsAndNorms},
	} {
		b := New(uint64(i), n.opset, n.batch, 3, Size, Size)
		list = append(list, Network{n.name, b.File(n.build(b)...), n.batch, Size, Size, 3})
	}
	return list
}

// Conv adds a square convolution with a bias, whose padding keeps the map's size.
func (b *Builder) Conv(x string, in, out, size, stride, groups int) string {
	pad := size / 2
	return b.With("Conv", A{"strides": []int{stride, stride}, "pads": []int{pad, pad, pad, pad}, "group": groups}, x,
		b.Weights(in/groups*size*size, out, in/groups, size, size), b.Uniform(-0.3, 0.3, out))
}

func (b *Builder) pointwise(x string, in, out int) string { return b.Conv(x, in, out, 1, 1, 1) }

func (b *Builder) batchNorm(x string, c int) string {
	return b.With("BatchNormalization", A{"epsilon": 1e-3}, x, b.Uniform(0.5, 1.5, c), b.Uniform(-0.3, 0.3, c), b.Uniform(-0.3, 0.3, c), b.Uniform(0.5, 2, c))
}

// reduce adds a reduction, whose axes became an input in some opset.
func (b *Builder) reduce(operator, x string, keep int, axes ...int) string {
	if b.opset >= 18 || operator == "ReduceSum" {
		return b.With(operator, A{"keepdims": keep}, x, b.Ints(axes...))
	}
	return b.With(operator, A{"keepdims": keep, "axes": axes}, x)
}

// reshape keeps the batch, as a number if it is fixed, and else from the shape.
func (b *Builder) reshape(x string, dims ...int) string {
	batch := b.Ints(b.dims[0])
	if b.dims[0] == 0 {
		batch = b.Op("Unsqueeze", b.Op("Gather", b.Op("Shape", x), b.Int(0)), b.Ints(0))
	}
	return b.Op("Reshape", x, b.With("Concat", A{"axis": 0}, batch, b.Ints(dims...)))
}

func (b *Builder) transpose(x string, order ...int) string {
	return b.With("Transpose", A{"perm": order}, x)
}

func (b *Builder) excite(x string, c int, gate func(string) string) string {
	return b.Op("Mul", x, gate(b.pointwise(b.Op("Relu", b.pointwise(b.reduce("ReduceMean", x, 1, 2, 3), c, 4)), 4, c)))
}

func (b *Builder) sigmoid(x string) string     { return b.Op("Sigmoid", x) }
func (b *Builder) silu(x string) string        { return b.Op("Mul", x, b.sigmoid(x)) }
func (b *Builder) hardSigmoid(x string) string { return b.With("HardSigmoid", A{"alpha": 1.0 / 6}, x) }

func (b *Builder) dense(x string, in, out int) string {
	return b.With("Gemm", A{"transB": 1}, x, b.Weights(in, out, in), b.Uniform(-0.3, 0.3, out))
}

// classify ends a network with ten outputs.
func (b *Builder) classify(x string, c int) []string {
	return []string{b.dense(b.reshape(b.Op("GlobalAveragePool", x), -1), c, 10)}
}

// ResNet has groups and squeeze-and-excitation, 48 pooled features and ten outputs.
func ResNet(b *Builder) []string {
	x := b.Op("Relu", b.Conv(Input, 3, 16, 7, 2, 1))
	x = b.With("MaxPool", A{"kernel_shape": []int{3, 3}, "strides": []int{2, 2}, "pads": []int{1, 1, 1, 1}}, x)
	y := b.Op("Relu", b.Conv(b.Op("Relu", b.pointwise(x, 16, 24)), 24, 24, 3, 2, 6))
	short := b.With("AveragePool", A{"kernel_shape": []int{2, 2}, "strides": []int{2, 2}, "ceil_mode": 1}, x)
	x = b.Op("Relu", b.Op("Add", b.excite(b.pointwise(y, 24, 48), 48, b.sigmoid), b.pointwise(short, 16, 48)))
	y = b.Conv(b.Op("Relu", b.Conv(x, 48, 48, 3, 1, 2)), 48, 48, 3, 1, 1)
	return b.classify(b.Op("Relu", b.Op("Add", y, x)), 48)
}

// samePadding pads as TensorFlow does for a window of 3 and a stride of 2, by arithmetic on the shape.
func (b *Builder) samePadding(x string) string {
	side := b.With("Cast", A{"to": Float}, b.Op("Slice", b.Op("Shape", x), b.Ints(2), b.Ints(4)))
	covered := b.Op("Add", b.Op("Mul", b.Op("Ceil", b.Op("Div", side, b.Number(2))), b.Number(2)), b.Number(1))
	total := b.With("Cast", A{"to": Int64}, b.Op("Clip", b.Op("Sub", covered, side), b.Number(0)))
	before := b.Op("Div", total, b.Int(2))
	none := b.With("Cast", A{"to": Int64}, b.Op("ConstantOfShape", b.Ints(2)))
	pairs := b.Op("Reshape", b.With("Concat", A{"axis": 0}, none, b.Op("Sub", total, before), none, before), b.Ints(-1, 4))
	return b.Op("Pad", x, b.Op("Reshape", b.Op("Slice", pairs, b.Ints(-1), b.Ints(math.MinInt32), b.Ints(0), b.Ints(-1)), b.Ints(-1)))
}

func efficientNet(b *Builder) []string {
	x := b.silu(b.With("Conv", A{"strides": []int{2, 2}}, b.samePadding(Input), b.Weights(27, 10, 3, 3, 3)))
	x = b.silu(b.With("Conv", A{"strides": []int{2, 2}, "group": 10}, b.samePadding(x), b.Weights(9, 10, 1, 3, 3)))
	y := b.silu(b.Conv(b.silu(b.pointwise(x, 10, 42)), 42, 42, 5, 1, 42))
	return b.classify(b.Op("Add", b.pointwise(b.excite(y, 42, b.sigmoid), 42, 10), x), 10)
}

func mobileNet(b *Builder) []string {
	x := b.Op("HardSwish", b.Conv(Input, 3, 16, 3, 2, 1))
	y := b.Conv(b.Op("Clip", b.pointwise(x, 16, 32), b.Number(0), b.Number(6)), 32, 32, 3, 1, 32)
	x = b.Op("Add", x, b.pointwise(b.excite(b.Op("Mul", y, b.hardSigmoid(y)), 32, b.hardSigmoid), 32, 16))
	x = b.Op("HardSwish", b.pointwise(b.Op("GlobalAveragePool", x), 16, 24))
	return []string{b.Op("Softmax", b.dense(b.Op("Flatten", x), 24, 10))}
}

// denseNet ends with a block of GhostNetV2.
func denseNet(b *Builder) []string {
	maps := []string{b.Conv(Input, 3, 8, 3, 2, 1)}
	for c := 8; c < 20; c += 4 {
		maps = append(maps, b.Conv(b.Op("Relu", b.batchNorm(b.With("Concat", A{"axis": 1}, maps...), c)), c, 4, 3, 1, 1))
	}
	x := b.With("Concat", A{"axis": 1}, maps...)
	gate := b.pointwise(b.With("AveragePool", A{"kernel_shape": []int{2, 2}, "strides": []int{2, 2}}, x), 20, 11)
	gate = b.With("Conv", A{"pads": []int{0, 2, 0, 2}, "group": 11}, gate, b.Weights(5, 11, 1, 1, 5))
	gate = b.With("Conv", A{"pads": []int{2, 0, 2, 0}, "group": 11}, gate, b.Weights(5, 11, 1, 5, 1))
	x = b.pointwise(x, 20, 6)
	x = b.Op("Slice", b.With("Concat", A{"axis": 1}, x, b.Conv(x, 6, 6, 3, 1, 6)), b.Ints(0), b.Ints(11), b.Ints(1))
	return b.classify(b.Op("Mul", x, b.With("Resize", nearest, b.sigmoid(gate), "", "", b.Op("Shape", x))), 11)
}

var nearest = A{"mode": "nearest", "coordinate_transformation_mode": "asymmetric", "nearest_mode": "floor"}

func (b *Builder) layerNorm(x string, c int) string {
	scale, shift := b.Uniform(0.5, 1.5, c), b.Uniform(-0.3, 0.3, c)
	if b.opset >= 17 {
		return b.With("LayerNormalization", A{"epsilon": 1e-2}, x, scale, shift)
	}
	x = b.Op("Sub", x, b.reduce("ReduceMean", x, 1, -1))
	x = b.Op("Div", x, b.Op("Sqrt", b.Op("Add", b.reduce("ReduceMean", b.Op("Pow", x, b.Number(2)), 1, -1), b.Number(1e-2))))
	return b.Op("Add", b.Op("Mul", x, scale), shift)
}

func (b *Builder) gelu(x string) string {
	if b.opset >= 20 {
		return b.Op("Gelu", x)
	}
	return b.Op("Mul", b.Op("Mul", x, b.Op("Add", b.Op("Erf", b.Op("Div", x, b.Number(math.Sqrt2))), b.Number(1))), b.Number(0.5))
}

// convNeXt has version 2's response normalisation.
func convNeXt(b *Builder) []string {
	const c = 12
	x := b.With("Conv", A{"strides": []int{4, 4}}, Input, b.Weights(48, c, 3, 4, 4))
	y := b.layerNorm(b.transpose(b.Conv(x, c, c, 7, 1, c), 0, 2, 3, 1), c)
	y = b.gelu(b.Op("Add", b.Uniform(-0.3, 0.3, 3*c), b.Op("MatMul", y, b.transpose(b.Weights(c, 3*c, c), 1, 0))))
	length := b.reduce("ReduceL2", y, 1, 1, 2)
	y = b.Op("Add", y, b.Op("Mul", y, b.Op("Div", length, b.Op("Add", b.reduce("ReduceMean", length, 1, -1), b.Number(1e-6)))))
	y = b.Op("Mul", b.transpose(b.Op("MatMul", y, b.Weights(3*c, 3*c, c)), 0, 3, 1, 2), b.Uniform(0.1, 1, 1, c, 1, 1))
	x = b.asStrided(b.reduce("ReduceMean", b.Op("Add", y, x), 1, -1, -2), c)
	return []string{b.dense(b.reshape(b.layerNorm(b.transpose(x, 0, 2, 3, 1), c), c), c, 10)}
}

// asStrided copies a tensor [N, C, 1, 1] by indices that a loop computes, an axis at a time.
func (b *Builder) asStrided(x string, c int) string {
	dims, strides := b.Op("Shape", x), b.Ints(c, 1, c, c)
	body := b.Subgraph([]int{Int64, Bool, 0, 0}, func(in []string) []string {
		axis := b.Op("Sub", b.Int(3), in[0])
		count := b.Op("Gather", dims, axis)
		counts := b.Op("Reshape", count, b.Ints(1))
		shape := b.With("If", A{
			"then_branch": b.Subgraph(nil, func([]string) []string { return []string{b.Op("Identity", counts)} }),
			"else_branch": b.Subgraph(nil, func([]string) []string {
				ones := b.With("Cast", A{"to": Int64}, b.With("ConcatFromSequence", A{"axis": 0}, in[3]))
				return []string{b.With("Concat", A{"axis": 0}, counts, ones)}
			}),
		}, b.Op("Equal", in[0], b.Int(0)))
		steps := b.Op("Reshape", b.Op("Mul", b.Op("Range", b.Int(0), count, b.Int(1)), b.Op("Gather", strides, axis)), shape)
		return []string{b.Op("Identity", in[1]), b.Op("Add", in[2], steps), b.Op("SequenceInsert", in[3], b.Floats([]int{1}, 1))}
	})
	places := b.Node("Loop", A{"body": body}, []string{b.Int(4), "", b.Int(0), b.Op("SequenceEmpty")}, b.name(), b.name())[0]
	return b.Op("Gather", b.Op("Reshape", x, b.Ints(-1)), places)
}

// attention has a channel shuffle, ECA, and the selection among two branches of SKNet and ResNeSt.
func attention(b *Builder) []string {
	x := b.Op("LeakyRelu", b.Conv(Input, 3, 12, 3, 3, 1))
	x = b.reshape(b.transpose(b.reshape(x, 2, 6, 10, 10), 0, 2, 1, 3, 4), 12, 10, 10)
	gate := b.With("Conv", A{"pads": []int{1, 1}}, b.reshape(b.reduce("ReduceMean", x, 0, 2, 3), 1, -1), b.Weights(3, 1, 1, 3))
	x = b.Op("Mul", x, b.Op("Expand", b.reshape(b.sigmoid(gate), -1, 1, 1), b.Op("Shape", x)))
	halves := b.Node("Split", A{"axis": 1}, []string{x}, b.name(), b.name())
	x = b.With("Concat", A{"axis": 1}, b.Op("Unsqueeze", halves[0], b.Ints(1)), b.Op("Unsqueeze", b.Conv(halves[1], 6, 6, 3, 1, 1), b.Ints(1)))
	gate = b.reshape(b.pointwise(b.Op("GlobalAveragePool", b.reduce("ReduceSum", x, 0, 1)), 6, 12), 2, 6, 1, 1)
	return b.classify(b.reduce("ReduceSum", b.Op("Mul", x, b.With("Softmax", A{"axis": 1}, gate)), 0, 1), 6)
}

// Face is like SFace and ArcFace. It takes pixels from 0 to 255, only at Size, and gives 16 features of length 1.
func Face(b *Builder) []string {
	prelu := func(x string, c int) string { return b.prelu(b.batchNorm(x, c), c) }
	x := prelu(b.Conv(b.Op("Mul", b.Op("Sub", Input, b.Floats([]int{1}, 127.5)), b.Floats([]int{1}, 1.0/128)), 3, 16, 3, 2, 1), 16)
	x = prelu(b.Conv(x, 16, 16, 3, 2, 16), 16)
	x = b.Op("Add", b.Conv(prelu(b.Conv(b.batchNorm(x, 16), 16, 20, 3, 1, 1), 20), 20, 20, 3, 2, 1), b.Conv(x, 16, 20, 1, 2, 1))
	x = b.batchNorm(b.dense(b.Op("Flatten", b.Op("Dropout", b.batchNorm(x, 20))), 20*4*4, 16), 16)
	return []string{b.Op("Div", x, b.Op("Expand", b.Op("Clip", b.reduce("ReduceL2", x, 1, 1), b.Number(1e-12)), b.Op("Shape", x)))}
}

// detector is like YuNet.
func detector(b *Builder) (outputs []string) {
	fine := b.Op("Relu", b.Conv(Input, 3, 8, 3, 3, 1))
	coarse := b.Conv(b.With("MaxPool", A{"kernel_shape": []int{2, 2}, "strides": []int{2, 2}}, fine), 8, 8, 3, 1, 8)
	fine = b.Op("Add", fine, b.With("Resize", nearest, coarse, "", b.Floats([]int{4}, 1, 1, 2, 2)))
	for _, x := range []string{fine, coarse} {
		head := func(c int) string {
			return b.reshape(b.transpose(b.Conv(b.pointwise(x, 8, c), c, c, 3, 1, c), 0, 2, 3, 1), -1, c)
		}
		outputs = append(outputs, b.sigmoid(head(1)), head(4))
	}
	return outputs
}

// poolsAndNorms has the less common ways to end a network.
func poolsAndNorms(b *Builder) []string {
	x := b.Conv(Input, 3, 12, 3, 2, 1)
	cubes := b.reduce("ReduceMean", b.Op("Pow", x, b.Number(3)), 0, 2, 3)
	largest := b.reduce("ReduceMax", b.reduce("ReduceMax", x, 0, 3), 0, 2)
	return []string{
		b.Op("Pow", b.Op("Max", b.Number(0.5), b.Op("Abs", cubes)), b.Number(1.0/3)), b.Op("Tanh", b.Op("Min", x, b.Number(1))),
		b.Op("LpNormalization", largest), b.With("LpNormalization", A{"p": 1}, cubes),
		b.reduce("ReduceMax", x, 1, 1), b.reduce("ReduceL1", x, 0, 2, 3), b.reduce("ReduceSumSquare", x, 0, 2, 3),
	}
}
