package vector

// Next removes and returns the first row of a matrix, or nil if the matrix is empty.
func Next(rows *[]float32, width int) []float32 {
	if len(*rows) == 0 {
		return nil
	}
	row := (*rows)[:width:width]
	*rows = (*rows)[width:]
	return row
}
