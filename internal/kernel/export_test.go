package kernel

// BatchNormForward normalises each channel of x [rows, c] by its own mean and deviation over the rows, applies gamma
// and beta [c] and an activation, and overwrites y [rows, c] (which may be x):
//
//	y = act((x - mean) * invStd * gamma + beta),  invStd = 1 / sqrt(var + eps),  var = sum (x - mean)^2 / rows
//
// It writes mean and invStd [c], which the backward pass needs, and variance [c], unbiased as running statistics want
// it: sum (x - mean)^2 / (rows - 1), with 0 for one row. (Ioffe and Szegedy, "Batch Normalization", 2015.)
//
// The sums are taken in one pass of the differences to the first row. Since that is a sample itself, the square of its
// distance to the mean is at most rows times the variance, and little cancels however far the mean is from 0 (Chan,
// Golub and LeVeque, "Algorithms for Computing the Sample Variance", 1983). Four rows at a time (up to seven at the end)
// are summed in float32, all of these in float64.
func BatchNormForward(
	rows, c int, x, gamma, beta []float32, eps float32, act Activation, y, mean, invStd, variance []float32,
) {
	const function = "BatchNormForward"
	act.check(function)
	checkLen(function, "x", len(x), rows*c)
	checkLen(function, "y", len(y), rows*c)
	for _, v := range [...][]float32{gamma, beta, mean, invStd, variance} {
		checkLen(function, "a parameter or statistic", len(v), c)
	}
	if rows < 1 {
		return
	}
	for c0 := 0; c0 < c; c0 += passWidth {
		n := min(passWidth, c-c0)
		var pass passStrips
		strips := pass[:(n+stripWidth-1)/stripWidth]
		for i := range strips {
			copy(strips[i].mean[:], x[c0+i*stripWidth:c0+n])
		}
		block := callRows(n)
		for r := 0; r < rows; r += block {
			normSums(min(block, rows-r), n, c, x[r*c+c0:], strips)
		}
		statistics(strips, rows, c0, n, gamma, beta, eps, mean, invStd, variance)
		for r := 0; r < rows; r += block {
			at := r*c + c0
			normApply(min(block, rows-r), n, c, x[at:], strips, act, y[at:])
		}
	}
}

// BatchNormBackward computes the gradients of BatchNormForward, from the gradient dy [rows, c] of its output and what
// it was given and returned. It overwrites dx [rows, c] (which may be dy, but does not overlap x), dgamma and dbeta [c]:
//
//	dz = dy * act'(z),  z = (x - mean) * invStd * gamma + beta,  xhat = (x - mean) * invStd
//	dbeta = sum dz,  dgamma = sum dz * xhat
//	dx = gamma * invStd * (dz - dbeta / rows - xhat * dgamma / rows)
//
// Sums are taken as in the forward pass.
func BatchNormBackward(
	rows, c int, x, dy, gamma, beta, mean, invStd []float32, act Activation, dx, dgamma, dbeta []float32,
) {
	const function = "BatchNormBackward"
	act.check(function)
	for _, v := range [...][]float32{x, dy, dx} {
		checkLen(function, "x, dy or dx", len(v), rows*c)
	}
	for _, v := range [...][]float32{gamma, beta, mean, invStd, dgamma, dbeta} {
		checkLen(function, "a parameter, statistic or gradient", len(v), c)
	}
	dz := dx // dx holds dz between the two passes
	if act == Identity {
		dz = dy
	}
	for c0 := 0; c0 < c; c0 += passWidth {
		n := min(passWidth, c-c0)
		var pass passStrips
		strips := pass[:(n+stripWidth-1)/stripWidth]
		for k := range n {
			s, i := of(strips, k)
			s.mean[i], s.shift[i], s.scale[i] = mean[c0+k], beta[c0+k], normScale(gamma[c0+k], invStd[c0+k])
		}
		block := callRows(n)
		for r := 0; r < rows; r += block {
			at := r*c + c0
			normBackwardSums(min(block, rows-r), n, c, x[at:], dy[at:], strips, act, dx[at:])
		}
		gradients(strips, rows, c0, n, invStd, dgamma, dbeta)
		for r := 0; r < rows; r += block {
			at := r*c + c0
			normBackwardApply(min(block, rows-r), n, c, x[at:], dz[at:], strips, dx[at:])
		}
	}
}

// DepthwiseForward convolves each channel of images x [N, H, W, C] with its own filter w [R, S, C], and overwrites y
// [N, OH, OW, C]:
//
//	y[n, i, j, c] = sum_rs x[n, i*Stride+r-Pad, j*Stride+s-Pad, c] * w[r, s, c]
//
// Pixels outside of the image are 0. g.K equals g.C.
func DepthwiseForward(g Conv, x, w, y []float32, ws *Workspace) {
	g.checkDepthwise("DepthwiseForward", "x", "w", "y", x, w, y)
	d := g.depthwise()
	d.run(x, w, y, nil, ws)
}

// DepthwiseBackwardWeights overwrites dw [R, S, C] by the gradient of DepthwiseForward with respect to w, from the
// images x [N, H, W, C] and the gradient dy [N, OH, OW, C] of its output:
//
//	dw[r, s, c] = sum_nij x[n, i*Stride+r-Pad, j*Stride+s-Pad, c] * dy[n, i, j, c]
//
// Each image is summed by itself.
func DepthwiseBackwardWeights(g Conv, x, dy, dw []float32, ws *Workspace) {
	g.checkDepthwise("DepthwiseBackwardWeights", "x", "dw", "dy", x, dw, dy)
	d := g.depthwise()
	n := g.R * g.S * g.C
	d.gradient(x, dy, dw[:n], ws)
}
