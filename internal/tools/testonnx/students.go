package testonnx

// Students are networks for images of Size that can be trained, by name. Together they have every kind of layer that a student can have.
// The two for faces give embeddings, and the others ten scores.
var Students = map[string]func(*Builder) []string{
	"resnet": ResNet, "efficientnet": efficientNet, "mobilenet": mobileNet, "face": Face, "mobile face": MobileFace, "branches": branches,
}

func (b *Builder) prelu(x string, c int) string {
	return b.Op("PRelu", x, b.Uniform(-0.2, 0.6, c, 1, 1))
}

// MobileFace is like MobileFaceNet, with a block of EfficientNet. As in AdaFace, its outputs are 32 features of length 1 and the length that they had.
func MobileFace(b *Builder) []string {
	x := b.prelu(b.Conv(b.prelu(b.Conv(Input, 3, 16, 3, 1, 1), 16), 16, 16, 3, 2, 16), 16)
	x = b.pointwise(b.prelu(b.Conv(b.prelu(b.pointwise(x, 16, 40), 40), 40, 40, 3, 2, 40), 40), 40, 24)
	y := b.silu(b.Conv(b.silu(b.pointwise(x, 24, 24)), 24, 24, 5, 1, 24))
	x = b.prelu(b.pointwise(b.Op("Add", x, b.pointwise(b.excite(y, 24, b.sigmoid), 24, 24)), 24, 24), 24)
	x = b.Op("Flatten", b.pointwise(b.With("Conv", A{"group": 24}, x, b.Weights(64, 24, 1, 8, 8)), 24, 32))
	length := b.reduce("ReduceL2", x, 1, 1)
	return []string{b.Op("Div", x, length), length}
}

// branches has the shortcut of dlib's ResNet, a module of GhostNet, a hard swish as Keras spells it, and a flattened map as its features.
func branches(b *Builder) []string {
	x := b.Op("Relu", b.Conv(Input, 3, 8, 3, 2, 1))
	short := b.Op("Pad", b.With("AveragePool", A{"kernel_shape": []int{2, 2}, "strides": []int{2, 2}}, x), b.Ints(0, 0, 0, 0, 0, 4, 1, 1))
	x = b.prelu(b.Op("Add", b.Conv(x, 8, 12, 3, 2, 1), short), 12)
	x = b.Op("Slice", b.With("Concat", A{"axis": 1}, x, b.Conv(x, 12, 12, 3, 1, 12)), b.Ints(2), b.Ints(22), b.Ints(1))
	x = b.Op("HardSwish", b.Op("Add", x, b.Conv(b.Op("Relu", b.batchNorm(x, 20)), 20, 20, 3, 1, 5)))
	x = b.Op("Div", b.Op("Mul", x, b.Op("Clip", b.Op("Add", x, b.Number(3)), b.Number(0), b.Number(6))), b.Number(6))
	return []string{b.dense(b.Op("Flatten", b.Conv(x, 20, 3, 3, 3, 1)), 27, 10)}
}
