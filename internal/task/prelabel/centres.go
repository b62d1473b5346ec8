package prelabel

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task/boxes"
)

// Centres is a detector of two ridge regressions on a square map of patch features. One gives each class a Gaussian bump on each object, as in CenterNet
// (Zhou et al. 2019). The other tells each patch of a bump where its object's centre is, and how large that object is.
type Centres struct {
	classes     []string
	grid, width int
	sizes       [][2]float64  // each class's mean logarithm of the width and the height, in patches
	heat, shape *fewshot.Head // shape is nil if no example has a box
}

// These were chosen on blood cells and raccoons, with DINOv2 at 448 pixels, and one or five annotated images.
const (
	spread       = 1.0 / 6 // a bump's deviation, as a share of the box's side
	narrowest    = 0.6     // and at least, in patches
	foot         = 0.2     // the height down to which a bump's patches learn the box
	heatPenalty  = 300
	shapePenalty = 4000
	sure         = 0.4  // the height from which a box is proposed
	same         = 0.25 // the IoU above which two patches mean one object
)

// FitCentres needs at least one example, whose values are [grid, grid, width].
func FitCentres(examples []Example, classes []string, grid int) *Centres {
	c := &Centres{classes: classes, grid: grid, width: len(examples[0].Values) / (grid * grid)}
	c.measure(examples)
	var x, heat, inside, shapes []float32
	for _, e := range examples {
		for patch := range grid * grid {
			heights, shape := c.wanted(patch, e.Boxes)
			if heat = append(heat, heights...); shape != nil {
				inside, shapes = append(inside, e.Values[patch*c.width:][:c.width]...), append(shapes, shape...)
			}
		}
		x = append(x, e.Values...)
	}
	c.heat = fewshot.WeightedRidge(x, c.width, heat, balanced(heat, len(classes)), heatPenalty)
	if shapes != nil {
		c.shape = fewshot.WeightedRidge(inside, c.width, shapes, slices.Repeat([]float64{1}, len(shapes)/4), shapePenalty)
	}
	return c
}

func (c *Centres) measure(examples []Example) {
	c.sizes = make([][2]float64, len(c.classes))
	counts := make([]float64, len(c.classes))
	for _, e := range examples {
		for _, b := range e.Boxes {
			k := slices.Index(c.classes, b.Class)
			counts[k]++
			for axis, side := range [2]float64{b.Box.Width(), b.Box.Height()} {
				c.sizes[k][axis] += (math.Log(side*float64(c.grid)) - c.sizes[k][axis]) / counts[k]
			}
		}
	}
}

// middle is that of a patch, in patches.
func (c *Centres) middle(patch int) (x, y float64) {
	return float64(patch%c.grid) + 0.5, float64(patch/c.grid) + 0.5
}

// wanted returns the height of each class's bumps at a patch, and the box of the highest one: the offset of its centre in its own sides, and the logarithms
// of these less its class's means. The box is nil outside all bumps.
func (c *Centres) wanted(patch int, objects []target.Box) (heights, shape []float32) {
	heights = make([]float32, len(c.classes))
	x, y := c.middle(patch)
	highest := foot
	for _, b := range objects {
		r, k := b.Box.Scaled(float64(c.grid), float64(c.grid)), slices.Index(c.classes, b.Class)
		dx, dy := (r[0]+r[2])/2-x, (r[1]+r[3])/2-y
		u, v := dx/max(narrowest, spread*r.Width()), dy/max(narrowest, spread*r.Height())
		height := math.Exp(-(u*u + v*v) / 2)
		if heights[k] = max(heights[k], float32(height)); height > highest {
			highest = height
			shape = vector.Convert[float32]([]float64{dx / r.Width(), dy / r.Height(), math.Log(r.Width()) - c.sizes[k][0], math.Log(r.Height()) - c.sizes[k][1]})
		}
	}
	return heights, shape
}

// balanced weighs the patches of a class by the root of its rarity. Otherwise the regression would ignore small and rare objects.
func balanced(heat []float32, classes int) (weights []float64) {
	shares := vector.Flat(heat, classes).Mean()
	for heights := range slices.Chunk(heat, classes) {
		extra := 0.0
		for k, height := range heights {
			extra = max(extra, float64(height)/math.Sqrt(float64(shares[k])+1e-9))
		}
		weights = append(weights, 1+extra)
	}
	return weights
}

// Find implements Guesser. An object's box is the mean of those of its patches.
func (c *Centres) Find(values []float32) (found []boxes.Found) {
	if c.shape == nil {
		return nil
	}
	for left := c.votes(values); len(left) > 0; {
		best, total := left[0], 0.0
		var sum target.Rect
		left = slices.DeleteFunc(left, func(f boxes.Found) bool {
			if f.Class != best.Class || f.Box.IoU(best.Box) <= same {
				return false
			}
			total += f.Score * f.Score
			for i, edge := range f.Box {
				sum[i] += f.Score * f.Score * edge
			}
			return true
		})
		found = append(found, boxes.Found{Class: best.Class, Score: min(1, best.Score*boxes.Sure/sure), Box: sum.Scaled(1/total, 1/total).Within(whole)})
	}
	return found
}

var whole = target.Rect{0, 0, 1, 1}

// votes returns the box of each patch that may show an object, the highest first.
func (c *Centres) votes(values []float32) (votes []boxes.Found) {
	const faintest = 0.15
	rows, best := vector.Flat(values, c.width), make([]boxes.Found, c.grid*c.grid)
	c.heat.Logits(rows, 1, func(patch int, heights []float32) {
		k := vector.Argmax(heights)
		best[patch] = boxes.Found{Class: k, Score: float64(heights[k])}
	})
	c.shape.Logits(rows, 1, func(patch int, shape []float32) {
		f, v := best[patch], vector.Convert[float64](shape)
		w, h := math.Exp(v[2]+c.sizes[f.Class][0]), math.Exp(v[3]+c.sizes[f.Class][1])
		x, y := c.middle(patch)
		x, y = x+v[0]*w, y+v[1]*h
		f.Box = target.Rect{x - w/2, y - h/2, x + w/2, y + h/2}.Scaled(1/float64(c.grid), 1/float64(c.grid)).Within(whole)
		if f.Score >= faintest && f.Box.Area() > 0 {
			votes = append(votes, f)
		}
	})
	slices.SortStableFunc(votes, func(a, b boxes.Found) int { return cmp.Compare(b.Score, a.Score) })
	return votes
}

// Judge implements Guesser.
func (c *Centres) Judge(found [][]boxes.Found) (guesses []Guess) {
	for _, candidates := range found {
		guesses = append(guesses, guessOf(candidates, c.classes))
	}
	return guesses
}
