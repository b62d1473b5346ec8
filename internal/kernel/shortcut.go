package kernel

// eachShortcutPixel calls f for each pixel of y with the places of its channels in x and, behind the channels of 0, in y.
func eachShortcutPixel(g Conv, f func(x, y int)) {
	oh, ow := g.Out()
	for i := range g.N * oh * ow {
		f(((i/(oh*ow)*g.H+i/ow%oh*g.Stride)*g.W+i%ow*g.Stride)*g.C, i*g.K+(g.K-g.C)/2)
	}
}

// ShortcutForward writes every stride-th pixel of x [N, H, W, C] to y [N, OH, OW, K], with as many channels of 0 before its own as behind them. The
// window is 1 x 1.
func ShortcutForward(g Conv, x, y []float32) {
	oh, ow := g.Out()
	clear(y[:g.N*oh*ow*g.K])
	eachShortcutPixel(g, func(from, to int) { copy(y[to:], x[from:][:g.C]) })
}

// ShortcutBackward computes the gradient of x from that of y.
func ShortcutBackward(g Conv, dy, dx []float32) {
	clear(dx[:g.N*g.H*g.W*g.C])
	eachShortcutPixel(g, func(to, from int) { copy(dx[to:], dy[from:][:g.C]) })
}
