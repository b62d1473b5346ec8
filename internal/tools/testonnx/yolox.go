package testonnx

import "math"

// YOLOX is the file of a YOLOX-Nano with random weights, as its makers export it: [1, anchors, 5 + classes], not decoded.
func YOLOX(height, width, classes int) []byte {
	b := yolox{New(1, 11, 1, 3, height, width)}
	x := b.stem()
	var maps []string
	for stage, repeats := range []int{1, 3, 3, 1} {
		channels := 32 << stage
		if x = b.separable(x, channels/2, channels, 2); stage == 3 {
			x = b.pools(x, channels)
		}
		x = b.crossStage(x, channels, channels, repeats, stage < 3)
		maps = append(maps, x)
	}
	coarse := b.pointwise(x, 256, 128)
	middle := b.pointwise(b.crossStage(b.join(b.doubled(coarse), maps[2]), 256, 128, 1, false), 128, 64)
	fine := b.crossStage(b.join(b.doubled(middle), maps[1]), 128, 64, 1, false)
	middle = b.crossStage(b.join(b.separable(fine, 64, 64, 2), middle), 128, 128, 1, false)
	coarse = b.crossStage(b.join(b.separable(middle, 128, 128, 2), coarse), 256, 256, 1, false)
	all := b.With("Concat", A{"axis": 2}, b.head(fine, 64, classes), b.head(middle, 128, classes), b.head(coarse, 256, classes))
	return b.File(b.With("Transpose", A{"perm": []int{0, 2, 1}}, all))
}

type yolox struct{ *Builder }

func (b yolox) stem() string {
	var parts []string
	for i := range 4 {
		rows := b.Op("Slice", Input, b.Ints(i%2), b.Ints(1<<30), b.Ints(2), b.Ints(2))
		parts = append(parts, b.Op("Slice", rows, b.Ints(i/2), b.Ints(1<<30), b.Ints(3), b.Ints(2)))
	}
	window := A{"kernel_shape": []int{3, 3}, "pads": []int{1, 1, 1, 1}}
	return b.silu(b.With("Conv", window, b.join(parts...), b.Uniform(-0.004, 0.004, 16, 12, 3, 3), b.Uniform(-1, 1, 16)))
}

func (b yolox) join(maps ...string) string { return b.With("Concat", A{"axis": 1}, maps...) }

func (b yolox) doubled(x string) string {
	return b.With("Resize", A{"mode": "nearest"}, x, b.Floats([]int{0}), b.Floats([]int{4}, 1, 1, 2, 2))
}

// activated has weights and biases with which the image still shows after fifty layers.
func (b yolox) activated(x string, in, out, size, stride, groups int) string {
	pad := size / 2
	window := A{"kernel_shape": []int{size, size}, "pads": []int{pad, pad, pad, pad}, "strides": []int{stride, stride}, "group": groups}
	bound := math.Sqrt(5 / float64(in/groups*size*size))
	return b.silu(b.With("Conv", window, x, b.Uniform(-bound, bound, out, in/groups, size, size), b.Uniform(0, 0.5, out)))
}

func (b yolox) pointwise(x string, in, out int) string { return b.activated(x, in, out, 1, 1, 1) }

func (b yolox) separable(x string, in, out, stride int) string {
	return b.pointwise(b.activated(x, in, in, 3, stride, in), in, out)
}

func (b yolox) pools(x string, channels int) string {
	all := []string{b.pointwise(x, channels, channels/2)}
	for _, pad := range []int{2, 4, 6} {
		all = append(all, b.With("MaxPool", A{"kernel_shape": []int{2*pad + 1, 2*pad + 1}, "pads": []int{pad, pad, pad, pad}}, all[0]))
	}
	return b.pointwise(b.join(all...), 2*channels, channels)
}

func (b yolox) crossStage(x string, in, out, repeats int, residual bool) string {
	half := out / 2
	y := b.pointwise(x, in, half)
	for range repeats {
		before := y
		if y = b.separable(b.pointwise(y, half, half), half, half, 1); residual {
			y = b.Op("Add", y, before)
		}
	}
	return b.pointwise(b.join(y, b.pointwise(x, in, half)), out, out)
}

func (b yolox) head(x string, in, classes int) string {
	x = b.pointwise(x, in, 64)
	branch := func() string { return b.separable(b.separable(x, 64, 64, 1), 64, 64, 1) }
	last := func(x string, outputs int) string {
		return b.With("Conv", A{"kernel_shape": []int{1, 1}}, x, b.Uniform(-0.1, 0.1, outputs, 64, 1, 1), b.Uniform(0, 0.5, outputs))
	}
	what, where := branch(), branch()
	return b.Op("Reshape", b.join(last(where, 4), b.sigmoid(last(where, 1)), b.sigmoid(last(what, classes))), b.Ints(1, 5+classes, -1))
}
