package kernel

// table writes where the rows of b are: offsets [tile][tap][row of tile] relative to the first image of the group, -1
// for zeros, and outputs [tile][row of tile], -1 for rows that only fill the last pair of tiles.
func (l *lattice) table(b block, ws *Workspace) {
	l.growTable(b.count, ws)
	defer l.padTable(b.count, ws)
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
	l.growTable(b.count, ws)
	defer l.padTable(b.count, ws)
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

// tableRows rounds a number of rows up to whole pairs of tiles.
func tableRows(count int) int { return (count + 2*tileRows - 1) / (2 * tileRows) * 2 * tileRows }

// growTable makes room for some rows.
func (l *lattice) growTable(count int, ws *Workspace) {
	grow(&ws.offsets, tableRows(count)*len(l.taps))
	grow(&ws.outputs, tableRows(count))
}

// padTable writes the rows that follow the first count, once those have been entered.
func (l *lattice) padTable(count int, ws *Workspace) {
	offsets, outputs, rows, taps := ws.offsets, ws.outputs, tableRows(count), len(l.taps)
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
		if at := line.at(from*l.step + p.col); to-from > 1 && at >= 0 && line.at((to-1)*l.step+p.col) >= 0 { // no pixel is padding
			enterEvenly(offsets[tile:], row, to-from, taps*tileRows, at, l.step*line.width)
			continue
		}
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

// enterEvenly writes the offsets at, at+step, ... into count rows of tiles that are `apart` entries apart, from a row of the first tile on. It may
// also write the rest of the last tile, so rows must be entered in order.
func enterEvenly(offsets []int, row, count, apart, at, step int) {
	for ; row < tileRows; row++ {
		offsets[row], at, count = at, at+step, count-1
	}
	for tile := apart; count > 0; tile += apart {
		o := offsets[tile:][:tileRows]
		o[0], o[1], o[2], o[3], o[4], o[5] = at, at+step, at+2*step, at+3*step, at+4*step, at+5*step
		at, count = at+tileRows*step, count-tileRows
	}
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
