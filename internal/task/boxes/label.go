package boxes

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/data/target"
	"pupil/internal/task/scene"
)

// Kinds are the classes, and then background.
func (Task) Kinds(classes int) int { return classes + 1 }

// object is a box with one of the job's classes.
type object struct {
	class     int
	box       target.Rect
	doubtful  bool    // nothing is learned of the cells in it
	certainty float64 // of a detector; else 1
}

// label is the objects of an image.
type label struct {
	classes  int
	objects  []object
	byClass  [][]target.Rect // of the classes that have a sure one
	unsought []bool          // by class; nil: all were looked for
}

// Label decodes boxes. Those of other classes than these are doubtful.
func (Task) Label(text string, classes []string) (scene.Label, error) {
	found, err := target.DecodeObjects(text)
	if err != nil {
		return nil, err
	}
	objects := make([]object, len(found.Boxes))
	for i, b := range found.Boxes {
		class := slices.Index(classes, b.Class)
		objects[i] = object{class, b.Box, b.Crowd || class < 0, 1}
	}
	l := newLabel(objects, len(classes))
	for k, class := range classes {
		if len(found.Unsought) > 0 && slices.Contains(found.Unsought, class) {
			l.unsought = append(l.unsought, make([]bool, len(classes)-len(l.unsought))...)
			l.unsought[k] = true
		}
	}
	return l, nil
}

func newLabel(objects []object, classes int) *label {
	byClass := make([][]target.Rect, classes)
	for _, o := range objects {
		if !o.doubtful {
			byClass[o.class] = append(byClass[o.class], o.box)
		}
	}
	byClass = slices.DeleteFunc(byClass, func(boxes []target.Rect) bool { return boxes == nil })
	return &label{classes: classes, objects: objects, byClass: slices.Clone(byClass)}
}

// Empty implements scene.Taught.
func (l *label) Empty() bool { return len(l.byClass) == 0 }

// Spot implements scene.Label.
func (l *label) Spot(r *random.Stream) scene.Point {
	if len(l.byClass) == 0 {
		return scene.Point{X: r.Float64(), Y: r.Float64()}
	}
	boxes := l.byClass[r.IntN(len(l.byClass))]
	return middle(boxes[r.IntN(len(boxes))])
}

// Boxes implements scene.Boxed.
func (l *label) Boxes() iter.Seq2[int, target.Rect] {
	return func(yield func(int, target.Rect) bool) {
		for _, o := range l.objects {
			if !o.doubtful && !yield(o.class, o.box) {
				return
			}
		}
	}
}

// Shares implements scene.Label. An object has the inner part of its box, and what it has of the rest is unknown. Where boxes overlap, the smaller one counts.
func (l *label) Shares(grid int) []float32 {
	const (
		points  = 4 // along the side of a patch
		unknown = -1
	)
	kinds, side := l.classes+1, grid*points
	kindAt := slices.Repeat([]int{l.classes}, side*side)
	fill := func(box target.Rect, kind int) {
		eachCell(box.Scaled(float64(side), float64(side)), side, func(cell int, _ scene.Point) { kindAt[cell] = kind })
	}
	if l.unsought != nil {
		fill(scene.Whole, unknown)
	}
	for _, o := range l.objects {
		fill(o.box, unknown)
	}
	for _, o := range slices.SortedStableFunc(slices.Values(l.objects), largerFirst) {
		if !o.doubtful {
			fill(core(o.box), o.class)
		}
	}
	shares := make([]float32, grid*grid*kinds)
	for i, kind := range kindAt {
		if kind != unknown {
			shares[(i/side/points*grid+i%side/points)*kinds+kind] += 1.0 / (points * points)
		}
	}
	return shares
}

// Bytes implements scene.Label.
func (l *label) Bytes() int { return 100 * len(l.objects) }

func largerFirst(a, b object) int { return cmp.Compare(b.box.Area(), a.box.Area()) }

func middle(r target.Rect) scene.Point {
	return scene.Point{X: float64((r[0] + r[2]) / 2), Y: float64((r[1] + r[3]) / 2)}
}

// core is the part of a box that most likely shows the object.
func core(r target.Rect) target.Rect {
	x, y := r.Width()/5, r.Height()/5
	return target.Rect{r[0] + x, r[1] + y, r[2] - x, r[3] - y}
}

// eachCell visits the cells of a square grid whose centres are in a box, which is given in cells. A box between centres has the cell of its middle.
func eachCell(box target.Rect, side int, visit func(cell int, centre scene.Point)) {
	span := func(from, to float64) (first, last int) {
		if first, last = int(math.Ceil(from-0.5)), int(math.Floor(to-0.5)); first > last {
			first = int(math.Floor((from + to) / 2))
			last = first
		}
		return max(first, 0), min(last, side-1)
	}
	left, right := span(box[0], box[2])
	top, bottom := span(box[1], box[3])
	for row := top; row <= bottom; row++ {
		for column := left; column <= right; column++ {
			visit(row*side+column, scene.Point{X: float64(column) + 0.5, Y: float64(row) + 0.5})
		}
	}
}
