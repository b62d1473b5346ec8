package kernel

// sparse is a small matrix by rows, without its zeros.
type sparse [][]element

// element is a value of a sparse matrix. Assembly knows its layout.
type element struct {
	column int32
	value  float32
}

// kronecker is the Kronecker product of a matrix with itself.
func kronecker[R [3]float64 | [winogradStep]float64](m []R) (out sparse) {
	for _, a := range m {
		for _, b := range m {
			var row []element
			for i := range len(a) {
				for j := range len(b) {
					if v := a[i] * b[j]; v != 0 {
						row = append(row, element{int32(i*len(b) + j), float32(v)})
					}
				}
			}
			out = append(out, row)
		}
	}
	return out
}

func (m sparse) transposed(columns int) sparse {
	out := make(sparse, columns)
	for i, row := range m {
		for _, e := range row {
			out[e.column] = append(out[e.column], element{int32(i), e.value})
		}
	}
	return out
}

// sparseColumns is how many columns of the right matrix stay in the nearest cache while all rows of the product are made of them.
const sparseColumns = 256

// multiply computes y = m x for n columns, with the bits that Gemm gives. Rows are ldx and ldy values apart.
func (m sparse) multiply(n int, x []float32, ldx int, y []float32, ldy int) {
	for j := 0; j < n; j += sparseColumns {
		for i, row := range m {
			sparseRow(row, x[j:], ldx, y[i*ldy+j:][:min(sparseColumns, n-j)])
		}
	}
}

// multiplyShared is multiply, which goroutines may share.
func (m sparse) multiplyShared(n int, x []float32, ldx int, y []float32, ldy int, ws *Workspace) {
	ws.sparseProduct = sparseProduct{m, x, y, n, ldx, ldy}
	ws.divide(&ws.sparseProduct, (n+sparseColumns-1)/sparseColumns, n*len(m)*elementwise)
	ws.sparseProduct = sparseProduct{}
}

type sparseProduct struct {
	sparse
	x, y        []float32
	n, ldx, ldy int
}

func (p *sparseProduct) part(i int, ws *Workspace) {
	from, to := share(p.n, sparseColumns, i, ws.abreast)
	p.multiply(to-from, p.x[from:], p.ldx, p.y[from:], p.ldy)
}

// sparseRowGeneric multiplies a row, which is not empty, with a matrix x whose rows are ld values apart.
func sparseRowGeneric(row []element, x []float32, ld int, y []float32) {
	clear(y)
	for _, e := range row {
		for j, v := range x[int(e.column)*ld:][:len(y)] {
			y[j] += float32(e.value * v)
		}
	}
}
