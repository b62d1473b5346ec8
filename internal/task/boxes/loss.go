package boxes

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// Criterion asks each class's score for a Gaussian bump on each object, as CenterNet does (Zhou et al., 2019), by the quality focal loss (Li et al., 2020).
// All cells of a bump learn the box, by the distances of its edges relative to its size. With Settings.Aligned, the student's own boxes shape the
// bumps, and are learned by their overlap; see assign. A student with several strides has a pyramidCriterion.
func (Task) Criterion(s scene.Settings) scene.Criterion {
	if s.Stride == anchor.PyramidStride {
		return &pyramidCriterion{Settings: s}
	}
	return &criterion{Settings: s}
}

// The shape of the loss.
const (
	spread    = 1.0 / 8 // a bump's deviation, as a share of the box's side
	narrowest = 0.5     // and at least, in cells
	foot      = 0.05    // the height at which a bump ends
	usualMass = 6       // the sum of a bump; large objects weigh more than small ones only by the root of theirs
)

type criterion struct {
	scene.Settings
	side, classes int
	kinds         []float64 // scratch
	learners      []learner // scratch

	// Of all cells of a batch:
	cells  []cell
	wanted []float64 // [cells, classes]: the scores
	exps   []float64 // likewise: e^-|z| of the student's logits
	logs   []float64 // log(1 + exps)
}

// cell is what is asked of one cell, besides its scores.
type cell struct {
	piece  *scene.Piece
	weight float64     // 0: nothing is known
	height float64     // of the highest bump
	box    target.Rect // of that object, in cells
}

// Evaluate implements scene.Criterion. Both parts are means over their objects.
func (c *criterion) Evaluate(scenes []scene.Scene, logits []task.Map, gradient []float32, weights scene.Parts) (loss scene.Parts) {
	if c.cells == nil {
		c.side, c.classes = logits[0].Rows, logits[0].Channels-4
		c.kinds, c.cells = make([]float64, c.classes+1), make([]cell, len(scenes)*c.side*c.side)
		n := len(c.cells) * c.classes
		c.wanted, c.exps, c.logs = make([]float64, n), make([]float64, n), make([]float64, n)
	}
	clear(c.wanted)
	clear(gradient)
	each := c.side * c.side
	var total scene.Parts
	for i, s := range scenes {
		cells, wanted := c.cells[i*each:][:each], c.wanted[i*each*c.classes:]
		c.draw(s, cells, &total, func(p *scene.Piece, o object) float64 {
			if c.Aligned {
				return c.assign(&logits[i], cells, wanted, p, o)
			}
			return c.bump(cells, wanted, p, o)
		})
	}
	least := float64(len(scenes)) * usualMass / 2 // or a batch without objects would have a large gradient
	total = scene.Parts{Labelled: max(total.Labelled, least), Guessed: max(total.Guessed, least)}
	at := func(cell int) []float32 { return logits[cell/each].Cell(cell%each/c.side, cell%c.side) }
	for i := range c.cells {
		for k, z := range at(i)[:c.classes] {
			if c.exps[i*c.classes+k] = -math.Abs(float64(z) + anchor.Prior); !(c.exps[i*c.classes+k] > -600) {
				c.exps[i*c.classes+k] = -600
			}
		}
	}
	kernel.Exps(c.exps, c.exps)
	for i, e := range c.exps {
		c.logs[i] = 1 + e
	}
	kernel.Logs(c.logs, c.logs, 1, 0)
	edgeLoss := boxLoss
	if c.Aligned {
		edgeLoss = overlapLoss
	}
	for i, cell := range c.cells {
		if cell.weight == 0 {
			continue
		}
		sum, weight, share := &loss.Labelled, weights.Labelled, cell.weight/total.Labelled
		if cell.piece.Guessed() {
			sum, weight, share = &loss.Guessed, weights.Guessed, cell.weight/total.Guessed
		}
		z, g := at(i), gradient[i*(c.classes+4):][:c.classes+4]
		*sum += float64(share * c.scoreLoss(i, z[:c.classes], g, weight*share))
		if share *= cell.height * c.boxWeight(); share > 0 {
			*sum += float64(share * edgeLoss(z[c.classes:], i%each/c.side, i%c.side, cell.box, g[c.classes:], weight*share))
		}
	}
	return loss
}

// boxWeight is that of the boxes against the scores. A detector's boxes are many and tight, and a short job learns their edges better with more.
func (c *criterion) boxWeight() float64 {
	if c.Detected && !c.Aligned {
		return 3
	}
	return 1
}

// draw marks the cells of a scene of which something is known. It calls teach for each sure object, and adds the weight that this returns to total.
func (c *criterion) draw(s scene.Scene, cells []cell, total *scene.Parts, teach func(*scene.Piece, object) float64) {
	for i := range cells {
		at := scene.Centre(i/c.side, i%c.side, c.side, c.side)
		if cells[i] = (cell{piece: s.At(at), weight: 1}); cells[i].piece.Label == nil && c.missed(cells[i].piece, at) {
			cells[i].weight = 0
		}
	}
	for i := range s {
		p, sum := &s[i], &total.Labelled
		if p.Guessed() {
			sum = &total.Guessed
		}
		objects := c.visible(s, p)
		sure := slices.DeleteFunc(slices.Clone(objects), func(o object) bool { return o.doubtful })
		for _, o := range sure { // it explains what the teacher sees there
			c.cover(cells, p, o.box, 1)
		}
		for _, o := range objects {
			if o.doubtful {
				c.cover(cells, p, o.box, 0)
			}
		}
		for _, o := range sure {
			*sum += teach(p, o)
		}
	}
}

// visible returns the objects of a piece, in cells. One of which little shows is doubtful.
func (c *criterion) visible(s scene.Scene, p *scene.Piece) []object {
	const enough = 0.4
	var objects []object
	if p.Label == nil {
		objects = c.guess(p)
	} else {
		objects = slices.Clone(p.Label.(*label).objects)
		for i, o := range objects {
			objects[i].box = p.ToImage.Inverse().Rect(o.box)
		}
	}
	for i, o := range objects {
		box := o.box.Within(p.Area)
		shown := box.Area()
		if top := &s[len(s)-1]; top != p {
			shown -= box.Within(top.Area).Area()
		}
		o.doubtful = o.doubtful || shown < enough*o.box.Area() || s.At(middle(box)) != p
		objects[i] = object{o.class, box.Scaled(float64(c.side), float64(c.side)), o.doubtful, o.certainty}
	}
	return slices.DeleteFunc(objects, func(o object) bool { return o.box.Area() == 0 })
}

// cover sets the weight of a piece's cells in a box.
func (c *criterion) cover(cells []cell, p *scene.Piece, box target.Rect, weight float64) {
	eachCell(box, c.side, func(i int, _ scene.Point) {
		if cells[i].piece == p {
			cells[i].weight = weight
		}
	})
}

// bump draws an object, with its certainty as the height at the cell of its middle, and returns its weight.
func (c *criterion) bump(cells []cell, wanted []float64, p *scene.Piece, o object) float64 {
	centre, deviation := middle(o.box), scene.Point{X: max(spread*o.box.Width(), narrowest), Y: max(spread*o.box.Height(), narrowest)}
	distance := func(at scene.Point) float64 {
		x, y := (at.X-centre.X)/deviation.X, (at.Y-centre.Y)/deviation.Y
		return (float64(x*x) + float64(y*y)) / 2
	}
	nearest := distance(scene.Point{X: math.Floor(centre.X) + 0.5, Y: math.Floor(centre.Y) + 0.5})
	reach := scene.Point{X: float64(3 * deviation.X), Y: float64(3 * deviation.Y)}
	each := func(visit func(i int, height float64)) {
		eachCell(target.Rect{centre.X - reach.X, centre.Y - reach.Y, centre.X + reach.X, centre.Y + reach.Y}, c.side, func(i int, at scene.Point) {
			if height := elementary.Exp(nearest - distance(at)); height > foot && cells[i].piece == p {
				visit(i, min(height, 1))
			}
		})
	}
	mass := 0.0
	each(func(_ int, height float64) { mass += height })
	each(func(i int, height float64) {
		wanted[i*c.classes+o.class] = max(wanted[i*c.classes+o.class], float64(o.certainty*height))
		if height > cells[i].height {
			cells[i] = cell{p, math.Sqrt(usualMass / mass), height, o.box}
		}
	})
	return math.Sqrt(usualMass * mass)
}

// scoreLoss returns (p - y)^2 times the binary cross-entropy, summed over the classes that were sought in a cell, and writes a multiple of its gradient.
func (c *criterion) scoreLoss(cell int, logits, gradient []float32, factor float64) (sum float64) {
	unsought := unsought(c.cells[cell].piece)
	for k, logit := range logits {
		if unsought != nil && unsought[k] {
			continue
		}
		i, z := cell*c.classes+k, float64(logit)+anchor.Prior
		p, y := 1/(1+c.exps[i]), c.wanted[i]
		if z < 0 {
			p = float64(p * c.exps[i])
		}
		off, entropy := p-y, max(z, 0)-float64(y*z)+c.logs[i]
		sum += float64(off * off * entropy)
		gradient[k] = float32(factor * off * (float64(off*off) + float64(2*p*(1-p)*entropy)))
	}
	return sum
}

// unsought says which classes nobody has looked for in a piece. It may be nil.
func unsought(p *scene.Piece) []bool {
	if l, ok := p.Label.(*label); ok {
		return l.unsought
	}
	return nil
}

// boxLoss returns the distances of a cell's four edges from the true ones, as shares of the true sides, and writes a multiple of the gradient.
func boxLoss(v []float32, row, column int, truth target.Rect, gradient []float32, factor float64) (sum float64) {
	box := boxOf(v, row, column)
	for axis := range 2 { // x, which v has second
		side, half := max(truth[axis+2]-truth[axis], 1), (box[axis+2]-box[axis])/2
		before, after := box[axis]-truth[axis], box[axis+2]-truth[axis+2]
		sum += (math.Abs(before) + math.Abs(after)) / side
		before, after = math.Copysign(1, before), math.Copysign(1, after)
		gradient[1-axis] = float32(factor * anchor.Unit * (before + after) / side)
		gradient[3-axis] = float32(factor * half * (after - before) / side)
	}
	return sum
}
