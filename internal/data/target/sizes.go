package target

import (
	"maps"
	"math"
	"slices"
)

// Sizes returns how large the small and the large objects of some masks or boxes are. For masks, these are shares of an image's shorter side. Boxes do
// not know their image's proportions, so theirs are shares of the geometric mean of its sides. Small is a typical size of the class with the smallest ones.
// Both are 0 if there are none. Damaged targets are left out.
func Sizes(task string, targets []string) (small, large float64) {
	byClass, perPixel := map[string][]float64{}, KindOf(task).PerPixel
	for _, text := range targets {
		if perPixel {
			m, _ := DecodeMask(text)
			for class, width := range m.widths() {
				byClass[class] = append(byClass[class], width)
			}
			continue
		}
		o, _ := DecodeObjects(text)
		for _, b := range o.Boxes {
			byClass[b.Class] = append(byClass[b.Class], math.Sqrt(b.Box.Area()))
		}
	}
	for sizes := range maps.Values(byClass) {
		slices.Sort(sizes)
		if size := sizes[len(sizes)/4]; small == 0 || size < small {
			small = size
		}
		large = max(large, sizes[len(sizes)*9/10])
	}
	if perPixel { // a region need not be seen whole
		large = 0
	}
	return small, large
}

// widths returns for each class four times its area over its border with other classes: the side of a square, or twice the width of a line.
func (m Mask) widths() map[string]float64 {
	var areas, borders [Unknown + 1]float64
	meet := func(a, b uint8) {
		if a != b && a != Unknown && b != Unknown {
			borders[a]++
			borders[b]++
		}
	}
	for i, class := range m.Pixels {
		if areas[class]++; i%m.Width > 0 {
			meet(class, m.Pixels[i-1])
		}
		if i >= m.Width {
			meet(class, m.Pixels[i-m.Width])
		}
	}
	widths := map[string]float64{}
	for i, class := range m.Classes {
		if borders[i] > 0 {
			widths[class] = 4 * areas[i] / borders[i] / float64(min(m.Width, m.Height))
		}
	}
	return widths
}
