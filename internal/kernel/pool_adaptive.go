package kernel

// AdaptivePool is the geometry of torch's AdaptiveAvgPool2d for square maps: cell i of a row or column is the mean of the pixels from
// floor(i In / Out) up to ceil((i+1) In / Out). Cells overlap where Out does not divide In, and Out may be the larger.
type AdaptivePool struct {
	In, Out int // height and width of a map, before and after
	C       int // channels
}

// Forward overwrites y [n, Out, Out, C] by the means of x [n, In, In, C].
func (p AdaptivePool) Forward(n int, x, y []float32) {
	p.check("AdaptivePool.Forward", n, x, y)
	clear(y[:n*p.Out*p.Out*p.C])
	p.each(n, x, y, func(pixel, cell []float32, share float32) { addScaled(cell, share, pixel) })
}

// Backward overwrites dx [n, In, In, C] by the gradient of Forward with respect to x, from the gradient dy [n, Out, Out, C] of its output.
func (p AdaptivePool) Backward(n int, dy, dx []float32) {
	p.check("AdaptivePool.Backward", n, dx, dy)
	clear(dx[:n*p.In*p.In*p.C])
	p.each(n, dx, dy, func(pixel, cell []float32, share float32) { addScaled(pixel, share, cell) })
}

func (p AdaptivePool) check(function string, n int, x, y []float32) {
	checkLen(function, "the map", len(x), n*p.In*p.In*p.C)
	checkLen(function, "the cells", len(y), n*p.Out*p.Out*p.C)
}

// each visits every pixel of every cell, with its share of the cell.
func (p AdaptivePool) each(n int, x, y []float32, visit func(pixel, cell []float32, share float32)) {
	span := func(i int) (from, to int) { return i * p.In / p.Out, ((i+1)*p.In + p.Out - 1) / p.Out }
	for i := range n * p.Out * p.Out {
		image := i / (p.Out * p.Out)
		top, bottom := span(i / p.Out % p.Out)
		left, right := span(i % p.Out)
		share := 1 / float32((bottom-top)*(right-left))
		for row := top; row < bottom; row++ {
			for col := left; col < right; col++ {
				visit(x[((image*p.In+row)*p.In+col)*p.C:][:p.C], y[i*p.C:][:p.C], share)
			}
		}
	}
}

// addScaled computes y += a x.
func addScaled(y []float32, a float32, x []float32) {
	if a == 1 {
		add(x, y, y)
		return
	}
	y = y[:len(x)]
	for i, v := range x {
		y[i] += float32(a * v)
	}
}
