package kernel

// UpsampleForward doubles the height and width of x [N, H, W, C] into y, as PyTorch's bilinear interpolation without align_corners does: an output
// is 3/4 of its nearest input and 1/4 of the next, along each axis. The edge is repeated. All implementations give the same bits.
func UpsampleForward(g Conv, x, y []float32) {
	row := g.W * g.C
	checkLen("UpsampleForward", "x", len(x), g.N*g.H*row)
	checkLen("UpsampleForward", "y", len(y), 4*g.N*g.H*row)
	for i := range g.N * 2 * g.H {
		image, at, out := x[i/(2*g.H)*g.H*row:], i%(2*g.H), y[2*i*row:][:2*row]
		mixed := out[row:] // the outputs reach each of its pixels only when it has been read
		interpolate(mixed, image[at/2*row:], image[neighbour(at, g.H)*row:])
		for j := range 2 * g.W {
			interpolate(out[j*g.C:][:g.C], mixed[j/2*g.C:], mixed[neighbour(j, g.W)*g.C:])
		}
	}
}

// UpsampleBackward computes the gradient of x from that of y.
func UpsampleBackward(g Conv, dy, dx []float32) {
	const width = 128 // channels at a time
	row := 2 * g.W * g.C
	checkLen("UpsampleBackward", "dy", len(dy), 2*g.N*g.H*row)
	checkLen("UpsampleBackward", "dx", len(dx), g.N*g.H*g.W*g.C)
	var columns [4][width]float32 // the sums down the last four columns of dy
	for i := range g.N * g.H {
		image, rows := dy[i/g.H*2*g.H*row:], reach(i%g.H, g.H)
		for c := 0; c < g.C; c += width {
			n, next := min(width, g.C-c), 0
			for j := range g.W {
				at := reach(j, g.W)
				for ; next <= at[3]; next++ {
					column := image[next*g.C+c:]
					collect(columns[next%4][:n], column[rows[0]*row:], column[rows[1]*row:], column[rows[2]*row:], column[rows[3]*row:])
				}
				collect(dx[(i*g.W+j)*g.C+c:][:n], columns[at[0]%4][:], columns[at[1]%4][:], columns[at[2]%4][:], columns[at[3]%4][:])
			}
		}
	}
}

// neighbour is the second nearest of n inputs to an output.
func neighbour(output, n int) int { return max(0, min(n-1, output/2+output%2*2-1)) }

// reach lists the outputs that one of n inputs has a part in. That at an edge is there twice.
func reach(input, n int) [4]int {
	return [4]int{max(0, 2*input-1), 2 * input, 2*input + 1, min(2*n-1, 2*input+2)}
}

// interpolateGeneric computes dst = 3/4 near + 1/4 far. dst may be either.
func interpolateGeneric(dst, near, far []float32) {
	near, far = near[:len(dst)], far[:len(dst)]
	for i := range dst {
		dst[i] = float32(0.75*near[i]) + float32(0.25*far[i])
	}
}

// collectGeneric computes dst = 3/4 (first + second) + 1/4 (before + after).
func collectGeneric(dst, before, first, second, after []float32) {
	for i := range dst {
		dst[i] = float32(0.75*(first[i]+second[i])) + float32(0.25*(before[i]+after[i]))
	}
}
