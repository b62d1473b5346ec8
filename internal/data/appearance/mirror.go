package appearance

import (
	"maps"
	"math"
	"slices"

	"pupil/augment"
)

const (
	side       = 48 // pixels at which shapes are taken
	cells      = 4  // of a side of a histogram's grid
	directions = 8
)

// histogram is an image's gradients by place and direction, [cells, cells, directions], of length 1 (Dalal and Triggs 2005).
type histogram [cells * cells * directions]float64

// mirror returns the histogram index that i moves to under a horizontal flip.
func mirror(i int) int {
	row, column, direction := i/directions/cells, i/directions%cells, i%directions
	return (row*cells+cells-1-column)*directions + (directions+directions/2-direction)%directions
}

// shape is two histograms: one over the whole image, for where things are, and one around its strongest edges, for how they look wherever they are.
type shape [2]histogram

var thumbnails, _ = augment.New(augment.Config{Size: side, Channels: 1, Crop: augment.Crop{Squash: true}})

func shapeOf(m *augment.Image) (s shape) {
	type edge struct{ x, y, direction, energy float64 }
	var edges []edge
	v := make([]float32, side*side)
	thumbnails.Apply(v, m, augment.Key{})
	var total, x, y, square float64
	for row := 1; row < side-1; row++ {
		for column := 1; column < side-1; column++ {
			i := row*side + column
			slope := func(along, across int) float64 { // Sobel's
				return float64(2*(v[i+along]-v[i-along]) + v[i+along+across] - v[i-along+across] + v[i+along-across] - v[i-along-across])
			}
			dx, dy := slope(1, side), slope(side, 1)
			e := edge{float64(column), float64(row), (math.Atan2(dy, dx)/(2*math.Pi) + 1) * directions, dx*dx + dy*dy}
			w := e.energy * e.energy // so that noise does not move the centre
			edges, total, x, y, square = append(edges, e), total+w, x+w*e.x, y+w*e.y, square+w*(e.x*e.x+e.y*e.y)
		}
	}
	if total == 0 {
		return s
	}
	x, y = x/total, y/total
	radius := math.Sqrt(max(square/total-x*x-y*y, 1))
	for _, e := range edges {
		const middle = (side - 1) / 2.0
		s[0].add((e.x-middle)/side, (e.y-middle)/side, e.direction, e.energy)
		s[1].add((e.x-x)/(3*radius), (e.y-y)/(3*radius), e.direction, e.energy)
	}
	s[0].normalise()
	s[1].normalise()
	return s
}

// add shares a weight among the nearest cells and directions. The grid reaches from -0.5 to 0.5.
func (h *histogram) add(x, y, direction, weight float64) {
	x, y = (x+0.5)*cells-0.5, (y+0.5)*cells-0.5
	for row := max(0, int(math.Floor(y))); row < cells && float64(row) < y+1; row++ {
		for column := max(0, int(math.Floor(x))); column < cells && float64(column) < x+1; column++ {
			w, cell := weight*(1-math.Abs(y-float64(row)))*(1-math.Abs(x-float64(column))), h[(row*cells+column)*directions:]
			first, share := math.Modf(direction)
			cell[int(first)%directions] += w * (1 - share)
			cell[int(first+1)%directions] += w * share
		}
	}
}

// normalise turns energies into the roots of their shares.
func (h *histogram) normalise() {
	sum := math.SmallestNonzeroFloat64
	for _, v := range h {
		sum += v
	}
	for i, v := range h {
		h[i] = math.Sqrt(v / sum)
	}
}

// class is the mean of a class's histograms.
type class struct {
	label int
	mean  histogram
	noise float64 // the expected squared error of the mean
}

func classOf(label int, shapes []*shape, kind int) class {
	c, n := class{label: label}, float64(len(shapes))
	for _, s := range shapes {
		for i, v := range s[kind] {
			c.mean[i] += v / n
		}
	}
	for _, s := range shapes {
		for i, v := range s[kind] {
			c.noise += (v - c.mean[i]) * (v - c.mean[i]) / (n * (n - 1))
		}
	}
	return c
}

// mirrored returns the pair of distinct classes that most clearly are mirror images of each other, or nil.
func mirrored(shapes map[int][]*shape) (pair []int) {
	const (
		fewest = 3    // images of a class
		least  = 0.01 // squared distance of classes that differ at all
		closer = 0.3  // share of the squared distance that mirroring may leave
	)
	best := closer
	for kind := range len(shape{}) {
		var classes []class
		for _, label := range slices.Sorted(maps.Keys(shapes)) {
			if label >= 0 && len(shapes[label]) >= fewest {
				classes = append(classes, classOf(label, shapes[label], kind))
			}
		}
		// Classes must differ by this multiple of the noise, because some of many pairs differ by chance.
		clearly := 1.9 + 0.15*math.Log(float64(max(1, len(classes)*(len(classes)-1)/2)))
		for k := range classes {
			for l := range k {
				a, b := &classes[l], &classes[k]
				var apart, flipped float64
				for i, v := range a.mean {
					apart, flipped = apart+(v-b.mean[i])*(v-b.mean[i]), flipped+(v-b.mean[mirror(i)])*(v-b.mean[mirror(i)])
				}
				noise := a.noise + b.noise
				if left := (flipped - noise) / (apart - noise); apart > max(clearly*noise, least) && left < best {
					best, pair = left, []int{a.label, b.label}
				}
			}
		}
	}
	return pair
}
