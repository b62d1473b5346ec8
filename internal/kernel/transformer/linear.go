package transformer

// matrix is the left side of a product, in rows.
type matrix struct {
	values []float32
	stride int
	bias   []float32 // one for each row; may be nil
}

// from returns the part of a matrix that starts at a row and a column.
func (a matrix) from(row, column int) matrix {
	a.values = a.values[row*a.stride+column:]
	if a.bias != nil {
		a.bias = a.bias[row:]
	}
	return a
}

// project computes the layer's outputs from row on into y, from its inputs from column on in x. Past the first column, it adds to y.
func (l *Linear) project(y, x strips, row, column int, s *scratch) {
	multiply(y, matrix{l.Weight, l.In, l.Bias}.from(row, column), x, column > 0, s)
}
