package backend

import "pupil/internal/kernel"

// These functions move the pixels of some images. They take their operation's Geometry.

// Repeat computes graph.Repeat.
func Repeat(g kernel.Conv, x, y []float32) {
	n := g.W * g.C
	for row := range g.N * g.H {
		upper := y[4*row*n:][:2*n]
		kernel.CopyRows(g.W, g.C, x[row*n:], g.C, upper, 2*g.C)
		kernel.CopyRows(g.W, g.C, x[row*n:], g.C, upper[g.C:], 2*g.C)
		copy(y[(4*row+2)*n:], upper)
	}
}

// RepeatGradient gives each pixel the sum of the gradients of its four copies.
func RepeatGradient(g kernel.Conv, dy, dx []float32) {
	for pixel := range g.N * g.H * g.W {
		sum, first := dx[pixel*g.C:][:g.C], pixel/g.W*4*g.W+pixel%g.W*2
		copy(sum, dy[first*g.C:])
		for _, other := range [...]int{1, 2 * g.W, 2*g.W + 1} {
			kernel.Add(sum, dy[(first+other)*g.C:][:g.C], sum)
		}
	}
}

// SpaceToDepth computes graph.SpaceToDepth.
func SpaceToDepth(g kernel.Conv, x, y []float32) {
	side, n, run := g.Stride, g.W*g.C, g.Stride*g.C
	for row := range g.N * g.H {
		kernel.CopyRows(g.W/side, run, x[row*n:], run, y[(row-row%side)*n+row%side*run:], side*run)
	}
}

// DepthToSpace is the inverse of SpaceToDepth, and thus its gradient.
func DepthToSpace(g kernel.Conv, y, x []float32) {
	side, n, run := g.Stride, g.W*g.C, g.Stride*g.C
	for row := range g.N * g.H {
		kernel.CopyRows(g.W/side, run, y[(row-row%side)*n+row%side*run:], side*run, x[row*n:], run)
	}
}
