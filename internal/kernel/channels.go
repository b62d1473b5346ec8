package kernel

import "math"

// Rescale computes y = x * scale + shift, element by element, and rounds the product. y may be x. All implementations give the same bits.
func Rescale(x, scale, shift, y []float32) {
	checkLen("Rescale", "scale", len(scale), len(x))
	checkLen("Rescale", "shift", len(shift), len(x))
	checkLen("Rescale", "y", len(y), len(x))
	rescale(x, scale, shift, y)
}

func rescaleGeneric(x, scale, shift, y []float32) {
	scale, shift, y = scale[:len(x)], shift[:len(x)], y[:len(x)]
	for i, v := range x {
		y[i] = float32(v*scale[i]) + shift[i]
	}
}

// PReLU computes y = max(x, 0) + slopes * min(x, 0), element by element. y may be x. All implementations give the same numbers.
func PReLU(x, slopes, y []float32) {
	checkLen("PReLU", "slopes", len(slopes), len(x))
	checkLen("PReLU", "y", len(y), len(x))
	prelu(x, slopes, y)
}

func preluGeneric(x, slopes, y []float32) {
	slopes, y = slopes[:len(x)], y[:len(x)]
	for i, v := range x {
		y[i] = max(v, 0) + float32(slopes[i]*min(v, 0))
	}
}

// Sigmoid computes y = 1 / (1 + e^-x) in float64. y may be x. All implementations give the same bits.
func Sigmoid(x, y []float32) {
	checkLen("Sigmoid", "y", len(y), len(x))
	const most = 80 // beyond it the result would be subnormal, and slow to multiply
	var block [128]float64
	for at := 0; at < len(x); at += len(block) {
		part := x[at:min(at+len(block), len(x))]
		for i, v := range part {
			if block[i] = float64(-v); !(v > -most) {
				block[i] = most
			}
		}
		exps(block[:len(part)], block[:len(part)])
		for i, v := range part {
			if !math.IsNaN(float64(v)) {
				v = float32(1 / (1 + block[i]))
			}
			y[at+i] = v
		}
	}
}

// CopyRows copies rows of n values, which are ldx values apart in x and ldy in y.
func CopyRows(rows, n int, x []float32, ldx int, y []float32, ldy int) {
	if rows < 1 {
		return
	}
	checkLen("CopyRows", "x", len(x), (rows-1)*ldx+n)
	checkLen("CopyRows", "y", len(y), (rows-1)*ldy+n)
	if n == ldx && n == ldy {
		rows, n = 1, rows*n
	}
	for r := range rows {
		copy(y[r*ldy:][:n], x[r*ldx:][:n])
	}
}

// AveragePoolForward overwrites y [N, OH, OW, C] by the mean of each channel in windows of R x S pixels of images x [N, H, W, C]. Pixels outside of
// the image do not count.
func AveragePoolForward(g Conv, x, y []float32) {
	g.checkPool("AveragePoolForward", len(x), len(y))
	oh, ow := g.Out()
	rows, cols := forwardAxis(g.H, g.R, g.Stride, g.Pad), forwardAxis(g.W, g.S, g.Stride, g.Pad)
	for p := range g.N * oh * ow {
		h, _, taps := rows.span(p / ow % oh)
		v, _, across := cols.span(p % ow)
		first, sum := x[((p/(oh*ow)*g.H+h)*g.W+v)*g.C:], y[p*g.C:][:g.C]
		copy(sum, first)
		for tap := 1; tap < taps*across; tap++ {
			add(first[(tap/across*g.W+tap%across)*g.C:][:g.C], sum, sum)
		}
		share := 1 / float32(taps*across)
		for c := range sum {
			sum[c] *= share
		}
	}
}

// AveragePoolBackward overwrites dx [N, H, W, C] by the gradient of AveragePoolForward, from the gradient dy [N, OH, OW, C] of its output.
func AveragePoolBackward(g Conv, dy, dx []float32) {
	g.checkPool("AveragePoolBackward", len(dx), len(dy))
	clear(dx[:g.N*g.H*g.W*g.C])
	oh, ow := g.Out()
	rows, cols := forwardAxis(g.H, g.R, g.Stride, g.Pad), forwardAxis(g.W, g.S, g.Stride, g.Pad)
	var block [passWidth]float32
	for p := range g.N * oh * ow {
		h, _, taps := rows.span(p / ow % oh)
		v, _, across := cols.span(p % ow)
		first, share := dx[((p/(oh*ow)*g.H+h)*g.W+v)*g.C:], 1/float32(taps*across)
		for c := 0; c < g.C; c += len(block) {
			part := block[:min(len(block), g.C-c)]
			for i := range part {
				part[i] = dy[p*g.C+c+i] * share
			}
			for tap := range taps * across {
				sum := first[(tap/across*g.W+tap%across)*g.C+c:][:len(part)]
				add(part, sum, sum)
			}
		}
	}
}

// UnitLength computes y = x / max(|x|, 1e-12), as normalize does in PyTorch, and returns the factor. y may be x.
func UnitLength(x, y []float32) float32 {
	checkLen("UnitLength", "y", len(y), len(x))
	squares := 0.0
	for _, v := range x {
		squares += float64(v) * float64(v) // exact, so it may be fused
	}
	factor := float32(1 / max(math.Sqrt(squares), 1e-12))
	for i, v := range x {
		y[i] = v * factor
	}
	return factor
}
