package masks

import "pupil/internal/task"

// Decode returns the class of each pixel of the image, row by row. It is the first of the largest logits after bilinear interpolation, as in PyTorch
// without align_corners.
//
// Logits are linear between two cells, so a class that wins at both wins all the way. Only pixels at the borders of classes are computed.
func Decode(m *task.Map) []uint8 {
	pixels, columns, n := make([]uint8, m.Width*m.Height), make([]between, m.Width), m.Channels
	for x := range columns {
		columns[x] = locate(x, m.Width, m.Columns)
	}
	line, winners, logits := make([]float32, m.Columns*n), make([]uint8, m.Columns), make([]float32, n)
	for y := range m.Height {
		rows := locate(y, m.Height, m.Rows)
		rows.mix(line, m.Values)
		for column := range winners {
			winners[column] = largest(line[column*n:][:n])
		}
		out := pixels[y*m.Width:][:m.Width]
		for x, c := range columns {
			if out[x] = winners[c.first]; out[x] != winners[c.second] {
				c.mix(logits, line)
				out[x] = largest(logits)
			}
		}
	}
	return pixels
}

// between is the place of a pixel between two cells.
type between struct {
	first, second int32
	share         float32 // of the second
}

func locate(pixel, pixels, cells int) between {
	at := max(0, (float64(pixel)+0.5)*float64(cells)/float64(pixels)-0.5)
	first := int(at)
	return between{int32(first), int32(min(first+1, cells-1)), float32(at - float64(first))}
}

// mix interpolates two rows of a matrix that is as wide as out.
func (b between) mix(out, matrix []float32) {
	first, second := matrix[int(b.first)*len(out):][:len(out)], matrix[int(b.second)*len(out):][:len(out)]
	for i, v := range first {
		out[i] = v + float32(b.share*(second[i]-v))
	}
}

func largest(logits []float32) uint8 {
	best := 0
	for k, z := range logits {
		if z > logits[best] {
			best = k
		}
	}
	return uint8(best)
}
