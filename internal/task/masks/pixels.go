package masks

import (
	"sort"

	"pupil/internal/task"
)

// Decode returns the class of each pixel of the image, row by row. It is the first of the largest logits after bilinear interpolation, as in PyTorch
// without align_corners.
//
// Logits are linear between two cells, so a class that wins at two places there wins all the way. The borders of classes are found by bisection.
func Decode(m *task.Map) []uint8 {
	pixels, _ := decode(m)
	return pixels
}

// decode also counts the pixels of each class.
func decode(m *task.Map) (pixels []uint8, areas [256]int) {
	columns, ends, n := make([]between, m.Width), make([]int, m.Columns), m.Channels
	for x := range columns {
		columns[x] = locate(x, m.Width, m.Columns)
		ends[columns[x].first] = x + 1 // of the pixels that lie between this cell and the next
	}
	for column := 1; column < m.Columns; column++ { // An image may have fewer pixels than cells.
		ends[column] = max(ends[column], ends[column-1])
	}
	pixels = make([]uint8, m.Width*m.Height)
	line, winners, logits := make([]float32, m.Columns*n), make([]uint8, m.Columns), make([]float32, n)
	classAt := func(x int) uint8 {
		columns[x].mix(logits, line)
		return largest(logits)
	}
	for y := range m.Height {
		locate(y, m.Height, m.Rows).mix(line, m.Values)
		for column := range winners {
			winners[column] = largest(line[column*n:][:n])
		}
		out, x := pixels[y*m.Width:][:m.Width], 0
		for column, class := range winners {
			run := m.Width // where the pixels end that are sure to have the class
			switch {
			case column+1 == m.Columns:
			case winners[column+1] == class:
				continue
			case column == 0:
				run = 0
			default:
				run = ends[column-1]
			}
			fill(out[x:run], class)
			for areas[class], x = areas[class]+run-x, run; x < ends[column]; {
				class := classAt(x)
				length := 1 + sort.Search(ends[column]-x-1, func(i int) bool { return classAt(x+1+i) != class })
				fill(out[x:][:length], class)
				areas[class], x = areas[class]+length, x+length
			}
		}
	}
	return pixels, areas
}

// fill gives some pixels, which are 0, a class.
func fill(pixels []uint8, class uint8) {
	if class == 0 || len(pixels) == 0 {
		return
	}
	pixels[0] = class
	for done := 1; done < len(pixels); done *= 2 {
		copy(pixels[done:], pixels[:done])
	}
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
	best, top := 0, logits[0]
	for k, z := range logits {
		if z > top {
			best, top = k, z
		}
	}
	return uint8(best)
}
