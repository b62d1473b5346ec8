// Package anchor defines how a detector's map holds its boxes. Training, prediction and the exports all follow it.
//
// A cell of the map has one or more anchor points. Each has a logit for every class, then four numbers for a box, and in a [Pyramid] a logit for
// objectness. A box's score is the product of the sigmoids of its class and its objectness.
package anchor

const (
	// Unit is the length, in cells of an anchor's own level, in which its box is given: the offset of the box's centre from the anchor, as y and x, and then
	// the logarithms of its height and width.
	Unit = 4

	// Prior is added to a class's logit, so that an untrained network finds next to nothing.
	Prior = -4

	// PyramidStride is the stride of a map with the layout Pyramid.
	PyramidStride = 32
)

// Point is an anchor: the centre of one of the Split x Split squares of a cell.
type Point struct {
	Split  int `json:"split"`
	Row    int `json:"row"`
	Column int `json:"column"`
}

// In returns the anchor's place in the grid of its own level, given its cell's place in the map.
func (p Point) In(row, column int) (int, int) { return row*p.Split + p.Row, column*p.Split + p.Column }

// Layout lists the anchors of a cell, in the order of its channels.
type Layout struct {
	Points     []Point `json:"points"`
	Objectness bool    `json:"objectness,omitempty"`
}

// Splits are those of a Pyramid's levels, which have the strides 8, 16 and 32.
var Splits = [...]int{4, 2, 1}

// The layouts. A Pyramid folds its finer levels into the cells of the coarsest, so that it is one map to whatever tiles, caches or exports it.
var (
	Plain   = Layout{Points: squares(1)}
	Pyramid = Layout{Points: squares(Splits[:]...), Objectness: true}
)

func squares(splits ...int) (points []Point) {
	for _, split := range splits {
		for i := range split * split {
			points = append(points, Point{split, i / split, i % split})
		}
	}
	return points
}

// ByStride returns the layout of a detector whose map has some stride.
func ByStride(stride int) Layout {
	if stride == PyramidStride {
		return Pyramid
	}
	return Plain
}

// ByChannels returns the layout in which so many classes take so many channels.
func ByChannels(channels, classes int) Layout {
	if channels == Pyramid.Channels(classes) {
		return Pyramid
	}
	return Plain
}

// Width is the number of an anchor's channels.
func (l Layout) Width(classes int) int {
	if l.Objectness {
		return classes + 5
	}
	return classes + 4
}

// Channels is the number of a cell's channels.
func (l Layout) Channels(classes int) int { return len(l.Points) * l.Width(classes) }

// Classes is the inverse of Channels.
func (l Layout) Classes(channels int) int { return channels/len(l.Points) - l.Width(0) }

// Task is that of a network with anchors, as its config.json names it.
const Task = "boxes"
