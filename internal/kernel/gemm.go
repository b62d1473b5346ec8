package kernel

// Gemm computes the product of two matrices into c [m, n]:
//
//	c = op(a) * op(b)       or, with accumulate,       c = c + op(a) * op(b)
//
// where op(a) is [m, k] and op(b) is [k, n]. All are row-major; lda, ldb and ldc are the values from one row to the
// next as they are stored. With transA a is stored as [k, m], with transB b is stored as [n, k]. c overlaps neither a
// nor b. A sum over k is taken in blocks, in order; it does not depend on m and n.
func Gemm(
	transA, transB bool, m, n, k int, a []float32, lda int, b []float32, ldb int, accumulate bool, c []float32, ldc int,
	ws *Workspace,
) {
	checkMatrix("a", a, m, k, lda, transA)
	checkMatrix("b", b, k, n, ldb, transB)
	checkMatrix("c", c, m, n, ldc, false)
	if m == 0 || n == 0 {
		return
	}
	if k == 0 && !accumulate {
		for i := range m {
			clear(c[i*ldc:][:n])
		}
	}
	if !transA && transB && !accumulate && m <= fewRows && n > 4*m {
		// The transpose of c is the product of b as it is stored, so the large matrix need not be packed.
		t := grow(&ws.transposedC, n*m)
		Gemm(false, true, n, m, k, b, ldb, a, lda, false, t, m, ws)
		for i := range m {
			for j := range c[i*ldc:][:n] {
				c[i*ldc+j] = t[j*m+i]
			}
		}
		return
	}
	blockDepth := depthBlock
	if transA {
		blockDepth = pixelBlock
	}
	for k0 := 0; k0 < k; k0 += blockDepth {
		depth := min(blockDepth, k-k0)
		w := right{values: b[at(k0, 0, ldb, transB):], ld: ldb, transposed: transB}
		if transA {
			ws.transposed = transposedProduct{a[k0*lda:], c, w, m, n, depth, lda, ldc, accumulate || k0 > 0}
			ws.divide(&ws.transposed, m/tileRows, m*n*max(depth, elementwise))
			ws.transposed = transposedProduct{}
		} else {
			l := matrix(m, depth, lda, ldc, append(grow(&ws.taps, 1)[:0], tap{}))
			var e follow
			if accumulate || k0 > 0 {
				e.old = c
			}
			l.multiply(a[k0:], w, n, e, c, ws)
		}
	}
}

// fewRows is the batch up to which a linear layer waits for the memory of its weights.
const fewRows = 32

// transposedProduct is a block of Gemm with transA. Goroutines divide the rows of c.
type transposedProduct struct {
	a, c                  []float32
	b                     right
	m, n, depth, lda, ldc int
	accumulate            bool
}

func (p *transposedProduct) part(i int, ws *Workspace) {
	from, to := share(p.m, tileRows, i, ws.abreast)
	step := p.m
	if p.depth <= fewRows && !p.b.transposed { // writing c takes longer than computing it, unless a few rows at a time are fetched in advance
		step = max(blockValues/2/p.ldc/(2*tileRows), 1) * 2 * tileRows
	}
	for ; from < to; from += step {
		next := min(from+step, to)
		if next < to {
			ws.ahead[0] = p.c[next*p.ldc : (min(next+step, to)-1)*p.ldc]
		}
		transposedMatrix(p.a[from:], next-from, p.depth, p.lda, &ws.offsets).multiply(p.b, p.n, p.accumulate, p.c[from*p.ldc:], p.ldc, ws)
		ws.ahead[0] = nil
	}
}

// at is where element (i, j) of a matrix is.
func at(i, j, ld int, transposed bool) int {
	if transposed {
		i, j = j, i
	}
	return i*ld + j
}

func checkMatrix(argument string, v []float32, rows, cols, ld int, transposed bool) {
	if transposed {
		rows, cols = cols, rows
	}
	if rows < 0 || cols < 0 || ld < cols {
		panic("kernel: Gemm: impossible shape of " + argument)
	}
	if rows > 0 && cols > 0 {
		checkLen("Gemm", argument, len(v), (rows-1)*ld+cols)
	}
}
