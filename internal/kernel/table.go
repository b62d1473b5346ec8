package kernel

// table writes where the rows of b are: offsets [tile][tap][row of tile] relative to the first image of the group, -1
// for zeros, and outputs [tile][row of tile], -1 for rows that only fill the last pair of tiles.
func (l *lattice) table(b block, ws *Workspace) {
	l.emptyTable(b.count, ws)
	if l.matrix() {
		offsets, outputs, ldx, ldy := ws.offsets[:b.count], ws.outputs[:b.count], l.inImage, l.outImage
		for m := range offsets {
			offsets[m], outputs[m] = m*ldx, m*ldy
		}
		return
	}
	for m := 0; m < b.count; {
		n, i, j := l.pixel(b.from + m)
		m = l.enter(m, n, i, j, min(l.cols, j+b.count-m), ws)
	}
}

// borderTable is table with the rows in another order: pixels at the same border of their images are together. The micro-kernel passes over a
// tap that is padding in all rows of a tile; on a map of 4 x 4 pixels that is up to 31% of the work.
func (l *lattice) borderTable(b block, ws *Workspace) {
	if len(l.taps) < 2 || min(l.rows, l.cols) < 2 || b.count != b.images*l.rows*l.cols {
		l.table(b, ws)
		return
	}
	l.emptyTable(b.count, ws)
	rows, cols := [...]int{0, 1, l.rows - 1, l.rows}, [...]int{0, 1, l.cols - 1, l.cols}
	m := 0
	for _, part := range [...]struct{ row, col int }{{0, 0}, {0, 1}, {0, 2}, {1, 2}, {2, 2}, {2, 1}, {2, 0}, {1, 0}, {1, 1}} { // around, then inside
		for n := range b.images {
			for i := rows[part.row]; i < rows[part.row+1]; i++ {
				m = l.enter(m, n, i, cols[part.col], cols[part.col+1], ws)
			}
		}
	}
}

// emptyTable makes room for some rows, and writes those that follow them.
func (l *lattice) emptyTable(count int, ws *Workspace) {
	rows, taps := (count+2*tileRows-1)/(2*tileRows)*2*tileRows, len(l.taps)
	offsets, outputs := grow(&ws.offsets, rows*taps), grow(&ws.outputs, rows)
	for m := count; m < rows; m++ {
		for t := range taps {
			offsets[(m/tileRows*taps+t)*tileRows+m%tileRows] = -1
		}
		outputs[m] = -1
	}
}

// enter makes the pixels from..to in row i of image n the table's rows from m on, and returns the next.
func (l *lattice) enter(m, n, i, from, to int, ws *Workspace) int {
	offsets, taps := ws.offsets, len(l.taps)
	for t, p := range l.taps {
		line, row := l.line(n, i, p), m%tileRows
		tile := (m/tileRows*taps + t) * tileRows
		for j := from; j < to; j++ {
			offsets[tile+row] = line.at(j*l.step + p.col)
			if row++; row == tileRows {
				tile, row = tile+taps*tileRows, 0
			}
		}
	}
	first := n*l.outImage + i*l.outRow
	for j := from; j < to; j, m = j+1, m+1 {
		ws.outputs[m] = first + j*l.outCol
	}
	return m
}

// pixelTable writes where the pixels of b are, for each tap: offsets [tap][pixel] relative to the first image of the
// group, -1 for zeros.
func (l *lattice) pixelTable(b block, ws *Workspace) {
	offsets := grow(&ws.offsets, len(l.taps)*b.count)
	for m := 0; m < b.count; {
		n, i, j := l.pixel(b.from + m)
		count, step := min(l.cols-j, b.count-m), l.step
		for t, p := range l.taps {
			line, row, first := l.line(n, i, p), offsets[t*b.count+m:][:count], j*step+p.col
			for k := range row {
				row[k] = line.at(first + k*step)
			}
		}
		m += count
	}
}

// pixel splits a row number of a group.
func (l *lattice) pixel(m int) (image, row, col int) {
	one := l.rows * l.cols
	return m / one, m % one / l.cols, m % l.cols
}

// line is a row of input pixels, each width values after the one before.
type line struct{ first, pixels, width int }

// line is what a tap reads for row i of image n: no pixels, if that is padding.
func (l *lattice) line(n, i int, p tap) line {
	h := i*l.step + p.row
	if uint(h) >= uint(l.inRows) {
		return line{}
	}
	return line{n*l.inImage + h*l.inCols*l.inWidth, l.inCols, l.inWidth}
}

// at is where a pixel is, or -1.
func (l line) at(pixel int) int {
	if uint(pixel) >= uint(l.pixels) {
		return -1
	}
	return l.first + pixel*l.width
}
