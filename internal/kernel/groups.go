package kernel

import "fmt"

// A convolution whose groups have few channels would fill only a part of the products' tiles. It is computed in bundles of groups instead, which have
// narrow inputs and outputs, for as many pixels at a time.
const narrow = 8

// Narrow reports whether GroupsForward takes a convolution whose groups have so many input channels.
func (g Conv) Narrow(inputs int) bool { return g.C == g.K && g.C%narrow == 0 && narrow%inputs == 0 }

// PackGroups arranges the filters w [R, S, inputs, K] of a Narrow convolution as [K/8, R, S, 8, 8], with zeros between the groups.
func PackGroups(g Conv, inputs int, w []float32) []float32 {
	taps := g.R * g.S
	checkLen("PackGroups", "w", len(w), taps*inputs*g.K)
	packed := make([]float32, g.K*taps*narrow)
	for row := range taps * inputs {
		for k, v := range w[row*g.K:][:g.K] {
			input := k%narrow/inputs*inputs + row%inputs
			packed[((k/narrow*taps+row/inputs)*narrow+input)*narrow+k%narrow] = v
		}
	}
	return packed
}

// GroupsForward is ConvForward in groups, with filters from PackGroups, followed by y = act(y + shift) with shift [K].
func GroupsForward(g Conv, x, w, shift []float32, act Activation, y []float32, ws *Workspace) {
	const function = "GroupsForward"
	g.check(function)
	if !g.Narrow(1) {
		panic(fmt.Sprintf("kernel: %s: unsuitable geometry %+v", function, g))
	}
	oh, ow := g.Out()
	checkLen(function, "x", len(x), g.N*g.H*g.W*g.C)
	checkLen(function, "w", len(w), g.K*g.R*g.S*narrow)
	checkLen(function, "shift", len(shift), g.K)
	checkLen(function, "y", len(y), g.N*oh*ow*g.K)
	act.check(function)
	_, cols := g.padded()
	t := &ws.grouped
	*t = groupsTask{Conv: g, x: g.surround(x, ws), w: w, shift: shift[:g.K], y: y, act: act, taps: t.taps[:0]}
	for tap := range g.R * g.S {
		t.taps = append(t.taps, (tap/g.S*cols+tap%g.S)*g.C)
	}
	ws.divide(t, (g.N*oh*ow+narrow-1)/narrow, g.N*oh*ow*len(w))
	*t = groupsTask{taps: t.taps}
}

// groupsTask gives each goroutine a share of the pixels of all images.
type groupsTask struct {
	Conv
	x, w, shift, y []float32 // x has its padding
	act            Activation
	taps           []int // values from a window's first pixel to each of its pixels
}

func (t *groupsTask) part(i int, ws *Workspace) {
	oh, ow := t.Out()
	rows, cols := t.padded()
	var pixels [narrow]int
	for first, end := share(t.N*oh*ow, narrow, i, ws.abreast); first < end; first += narrow {
		count := min(narrow, end-first)
		for j := range pixels {
			p := first + min(j, count-1)
			pixels[j] = ((p/(oh*ow)*rows+p/ow%oh*t.Stride)*cols + p%ow*t.Stride) * t.C
		}
		y := t.y[first*t.K:][:count*t.K]
		sums := y
		if count < narrow {
			sums = grow(&ws.normed, narrow*t.K)
		}
		groupTile(t.taps, &pixels, t.x, t.w, t.shift, sums)
		activate(t.act, sums[:len(y)], y)
	}
}

// groupTileGeneric computes y [8, len(shift)] for windows that begin at some values of x.
func groupTileGeneric(taps []int, pixels *[narrow]int, x, w, shift, y []float32) {
	for i, pixel := range pixels {
		for k := 0; k < len(shift); k += narrow {
			sums := [narrow]float32(shift[k:])
			for t, tap := range taps {
				for c, v := range x[pixel+tap+k:][:narrow] {
					for j, weight := range w[(k*len(taps)+t*narrow+c)*narrow:][:narrow] {
						sums[j] += float32(v * weight)
					}
				}
			}
			copy(y[i*len(shift)+k:], sums[:])
		}
	}
}
