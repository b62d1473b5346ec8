package kernel

// planes are the pixels of some blocks of channels, in a tensor or in a band: the steps are the values from a block, a row and a column to the next.
type planes = struct {
	values          []float32
	block, row, col int
}

// extent is what a kernel goes over of planes: some blocks of 8 channels, or with AVX-512 of 16, and their rows and columns. None of these is 0.
type extent = struct{ lanes, blocks, rows, cols int }

// eachRow calls f with each row of each block of eight channels, which is that of a strip. f returns two sums over the row, and their totals overwrite
// the block's part of sums and products.
func eachRow(e extent, sums, products []float32, f func(block, row int) (sum, product [bandLanes]float32)) {
	for b := range e.blocks {
		var totals [2][bandLanes]float32
		for i := range e.rows {
			sum, product := f(b, i)
			addGeneric(sum[:], totals[0][:], totals[0][:])
			addGeneric(product[:], totals[1][:], totals[1][:])
		}
		*eightAt(sums, b*bandLanes) = totals[0]
		if products != nil {
			*eightAt(products, b*bandLanes) = totals[1]
		}
	}
}

func pixelOf(p planes, block, row, col int) *[bandLanes]float32 {
	return eightAt(p.values, block*p.block+row*p.row+col*p.col)
}

// normPlanesGeneric computes y = act((x - mean) * scale + shift), and the sums of y. y may be x.
func normPlanesGeneric(e extent, s []strip, act Activation, x, y planes, sums []float32) {
	eachRow(e, sums, nil, func(b, i int) (sum, _ [bandLanes]float32) {
		for j := range e.cols {
			to := pixelOf(y, b, i, j)[:]
			normApplyGeneric(1, bandLanes, 0, pixelOf(x, b, i, j)[:], s[b:], act, to)
			addGeneric(to, sum[:], sum[:])
		}
		return sum, sum
	})
}

// dotPlanesGeneric computes the sums of act((x - mean) * scale + shift) * y.
func dotPlanesGeneric(e extent, s []strip, act Activation, x, y planes, sums []float32) {
	eachRow(e, sums, nil, func(b, i int) (sum, _ [bandLanes]float32) {
		for j := range e.cols {
			var activated [bandLanes]float32
			normApplyGeneric(1, bandLanes, 0, pixelOf(x, b, i, j)[:], s[b:], act, activated[:])
			multiplyAdd(&activated, pixelOf(y, b, i, j), &sum)
		}
		return sum, sum
	})
}

// normBackwardPlanesGeneric computes the gradient dx of a norm with fixed statistics, the sums of dz, and as products those of dz * (x - mean):
//
//	dz = (dy * factor + addend) * act'((x - mean) * scale + shift),  dx = dz * slope
//
// factor and addend have a value for each channel.
func normBackwardPlanesGeneric(e extent, s []strip, act Activation, x, dy, dx planes, factor, addend, sums, products []float32) {
	eachRow(e, sums, products, func(b, i int) (sum, product [bandLanes]float32) {
		for j := range e.cols {
			var z [bandLanes]float32
			p, from, to, dz := &s[b], pixelOf(x, b, i, j), pixelOf(dx, b, i, j), *eightAt(addend, b*bandLanes)
			multiplyAdd(pixelOf(dy, b, i, j), eightAt(factor, b*bandLanes), &dz)
			if act.biased() {
				for k, v := range biasBackwardGeneric(p, act, from[:], dz[:], dz[:]) {
					sum[k], product[k], to[k] = sum[k]+dz[k], product[k]+v, dz[k]*p.slope[k]
				}
				continue
			}
			normalise(s[b:], from[:], z[:])
			activateBackwardGeneric(act, z[:], dz[:], dz[:])
			for k, d := range dz {
				sum[k] += d
				product[k] += float32(d * (from[k] - p.mean[k]))
				to[k] = d * p.slope[k]
			}
		}
		return sum, product
	})
}
