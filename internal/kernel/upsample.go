package kernel

// UpsampleForward doubles the height and width of x [N, H, W, C] into y, as PyTorch's bilinear interpolation without align_corners does: an output
// is 3/4 of its nearest input and 1/4 of the next, along each axis. The edge is repeated.
func UpsampleForward(g Conv, x, y []float32) {
	row := g.W * g.C
	mixed := make([]float32, row)
	for i := range g.N * 2 * g.H {
		image, at := x[i/(2*g.H)*g.H*row:], i%(2*g.H)
		quarters(mixed, image[at/2*row:], image[neighbour(at, g.H)*row:])
		for j := range 2 * g.W {
			quarters(y[(2*i*g.W+j)*g.C:][:g.C], mixed[j/2*g.C:], mixed[neighbour(j, g.W)*g.C:])
		}
	}
}

// UpsampleBackward computes the gradient of x from that of y.
func UpsampleBackward(g Conv, dy, dx []float32) {
	row := 2 * g.W * g.C
	mixed := make([]float32, row)
	for i := range g.N * g.H {
		gather(mixed, dy[i/g.H*2*g.H*row:], i%g.H, g.H)
		for j := range g.W {
			gather(dx[(i*g.W+j)*g.C:][:g.C], mixed, j, g.W)
		}
	}
}

// neighbour is the second nearest of n inputs to an output.
func neighbour(output, n int) int { return max(0, min(n-1, output/2+output%2*2-1)) }

func quarters(dst, near, far []float32) {
	near, far = near[:len(dst)], far[:len(dst)]
	for i := range dst {
		dst[i] = float32(0.75*near[i]) + float32(0.25*far[i])
	}
}

// gather sums the four outputs that one of n inputs has a part in. Each has the length of dst.
func gather(dst, outputs []float32, input, n int) {
	at := func(output int) []float32 { return outputs[max(0, min(2*n-1, output))*len(dst):][:len(dst)] }
	before, first, second, after := at(2*input-1), at(2*input), at(2*input+1), at(2*input+2)
	for i := range dst {
		dst[i] = float32(0.75*(first[i]+second[i])) + float32(0.25*(before[i]+after[i]))
	}
}
