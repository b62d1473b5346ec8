package task

// Map is the logits of a whole image. Its cells cover the image evenly, whatever their ratios.
type Map struct {
	Rows, Columns, Channels int
	Values                  []float32 // [rows, columns, channels]

	Width, Height int // of the upright image, in its own pixels

	Pooled []float32 // the mean of the backbone's last map; nil: the network does not give it

	Listed bool // its cells are not logits, but the objects that a network has found; see boxes.List
	Most   int  // of those that are reported; 0: all
}

// Cell returns the logits of one cell.
func (m *Map) Cell(row, column int) []float32 {
	return m.Values[(row*m.Columns+column)*m.Channels:][:m.Channels]
}
