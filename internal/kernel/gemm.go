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

// transposedProduct is a block of Gemm with transA. Goroutines divide the rows of c.
type transposedProduct struct {
	a, c                  []float32
	b                     right
	m, n, depth, lda, ldc int
	accumulate            bool
}

func (p *transposedProduct) part(i int, ws *Workspace) {
	offsets := grow(&ws.offsets, p.depth)
	for k := range offsets {
		offsets[k] = k * p.lda
	}
	from, to := share(p.m, tileRows, i, ws.abreast)
	transposedLeft{p.a[from:], offsets, to - from}.multiply(p.b, p.n, p.accumulate, p.c[from*p.ldc:], p.ldc, ws)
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
