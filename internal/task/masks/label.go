package masks

import (
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
	"pupil/internal/task/scene"
)

// Kinds are the classes.
func (Task) Kinds(classes int) int { return classes }

// label is a mask with the job's classes.
type label struct {
	target.Mask
	spots [][]int32 // for each class that it has, some of its pixels

	ground   int   // the class of the background, if some were not sought
	unsought []int // those classes
}

// Label decodes a mask. Pixels of other classes than these are unknown.
func (Task) Label(text string, classes []string) (scene.Label, error) {
	const spots = 64 // of a class
	m, err := target.DecodeMask(text)
	if err != nil {
		return nil, err
	}
	l := &label{Mask: m.As(classes)}
	l.ground, l.unsought = unsought(l.Mask)
	var areas, seen [target.Unknown + 1]int
	for _, class := range l.Pixels {
		areas[class]++
	}
	byClass := make([][]int32, len(classes))
	for pixel, class := range l.Pixels {
		if class != target.Unknown && seen[class]*spots >= len(byClass[class])*areas[class] {
			byClass[class] = append(byClass[class], int32(pixel))
		}
		seen[class]++
	}
	l.spots = slices.DeleteFunc(byClass, func(pixels []int32) bool { return pixels == nil })
	return l, nil
}

// unsought returns the classes that a mask's background may hide, and that of the background.
func unsought(m target.Mask) (ground int, classes []int) {
	if ground = slices.IndexFunc(m.Classes, target.IsBackground); ground < 0 {
		return ground, nil
	}
	return ground, subset.Where(len(m.Classes), func(k int) bool { return slices.Contains(m.Unsought, m.Classes[k]) })
}

// Spot implements scene.Label.
func (l *label) Spot(r *random.Stream) scene.Point {
	if len(l.spots) == 0 {
		return scene.Point{X: r.Float64(), Y: r.Float64()}
	}
	pixels := l.spots[r.IntN(len(l.spots))]
	pixel := int(pixels[r.IntN(len(pixels))])
	return scene.Centre(pixel/l.Width, pixel%l.Width, l.Height, l.Width)
}

// Shares implements scene.Label.
func (l *label) Shares(grid int) []float32 {
	const points = 8 // along the side of a patch
	classes, side := len(l.Classes), grid*points
	shares := make([]float32, grid*grid*classes)
	for i, class := range l.Resized(side, side).Pixels {
		if class != target.Unknown && (len(l.unsought) == 0 || int(class) != l.ground) {
			shares[(i/side/points*grid+i%side/points)*classes+int(class)] += 1.0 / (points * points)
		}
	}
	return shares
}

// Bytes implements scene.Label.
func (l *label) Bytes() int { return len(l.Pixels) }

// at returns the class at a point, which is unknown outside the image.
func (l *label) at(p scene.Point) uint8 {
	if !p.In(scene.Whole) {
		return target.Unknown
	}
	return l.Pixels[min(int(p.Y*float64(l.Height)), l.Height-1)*l.Width+min(int(p.X*float64(l.Width)), l.Width-1)]
}
