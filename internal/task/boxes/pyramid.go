package boxes

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/net/anchor"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// pyramidCriterion is the loss of a map with the layout anchor.Pyramid. It is that of YOLOX (Ge et al., 2021), which the heads were pretrained with:
// objects get their anchors by SimOTA, and an anchor's class learns the IoU of its box. The box learns by the generalised IoU.
type pyramidCriterion struct {
	criterion          // its cells are those of the finest level
	lessons   []lesson // by anchor, for a whole batch
	nearby    []lesson // scratch
}

// lesson is the object that an anchor learns. The zero value stands for background.
type lesson struct {
	object   // in cells of the anchor's level
	piece    *scene.Piece
	anchor   int
	iou, fit float64
}

// finest is the number of the finest level's cells along a cell of the map.
var finest = anchor.Splits[0]

// Evaluate implements scene.Criterion. Both parts are means over their objects' anchors.
func (c *pyramidCriterion) Evaluate(scenes []scene.Scene, logits []task.Map, gradient []float32, weights scene.Parts) (loss scene.Parts) {
	const boxWeight = 7
	points, columns := anchor.Pyramid.Points, logits[0].Columns
	c.side, c.classes = finest*columns, anchor.Pyramid.Classes(logits[0].Channels)
	anchors, cells, width := columns*columns*len(points), c.side*c.side, anchor.Pyramid.Width(c.classes)
	if c.cells == nil {
		c.kinds, c.cells, c.lessons = make([]float64, c.classes+1), make([]cell, len(scenes)*cells), make([]lesson, len(scenes)*anchors)
	}
	clear(c.lessons)
	clear(gradient)
	var total scene.Parts
	for i, s := range scenes {
		own := c.cells[i*cells:][:cells]
		c.draw(s, own, &total, func(p *scene.Piece, o object) float64 { return c.choose(&logits[i], own, c.lessons[i*anchors:], p, o) })
	}
	least := float64(len(scenes)) * usualMass / 2 // or a batch without objects would have a large gradient
	total = scene.Parts{Labelled: max(total.Labelled, least), Guessed: max(total.Guessed, least)}
	for i := range c.lessons {
		l, image, place, point := &c.lessons[i], i/anchors, i%anchors/len(points), points[i%len(points)]
		row, column := point.In(place/columns, place%columns)
		under := &c.cells[image*cells+c.under(point.Split, row, column)]
		if l.piece == nil && under.weight == 0 {
			continue
		}
		sum, weight, share := &loss.Labelled, weights.Labelled, 1/total.Labelled
		if under.piece.Guessed() {
			sum, weight, share = &loss.Guessed, weights.Guessed, 1/total.Guessed
		}
		z, g := logits[image].Values[i%anchors*width:][:width], gradient[i*width:][:width]
		*sum += float64(share * c.anchorLoss(l, unsought(under.piece), z, g, weight*share))
		if share *= boxWeight; l.piece != nil {
			*sum += float64(share * overlapLoss(z[c.classes:], row, column, l.box, g[c.classes:], weight*share))
		}
	}
	return loss
}

// under returns the cell of the finest level at the centre of a cell of some level.
func (c *pyramidCriterion) under(split, row, column int) int {
	n := finest / split
	return (row*n+n/2)*c.side + column*n + n/2
}

// choose gives an object the anchors near its centre that predict it best, as many as their overlaps add up to. It returns how many of them were background.
func (c *pyramidCriterion) choose(logits *task.Map, cells []cell, lessons []lesson, p *scene.Piece, o object) (added float64) {
	const mostAnchors = 10
	c.findNearby(logits, cells, p, o)
	slices.SortStableFunc(c.nearby, func(a, b lesson) int { return cmp.Compare(b.fit, a.fit) })
	overlaps := 0.0
	for _, l := range c.nearby[:min(mostAnchors, len(c.nearby))] {
		overlaps += l.iou
	}
	for _, l := range c.nearby[:min(max(1, int(overlaps)), len(c.nearby))] {
		rival := &lessons[l.anchor]
		if rival.piece == nil {
			added++
		}
		if l.fit > rival.fit {
			*rival = l
		}
	}
	return added
}

// findNearby lists the 3 x 3 anchors of each level around an object's centre, as far as they are in its piece.
func (c *pyramidCriterion) findNearby(logits *task.Map, cells []cell, p *scene.Piece, o object) {
	const reach, leastIoU = 1.5, 0.05 // an object is learned before any box touches it
	first, width := 0, anchor.Pyramid.Width(c.classes)
	c.nearby = c.nearby[:0]
	for _, split := range anchor.Splits {
		l, side, scale := lesson{object: o, piece: p}, logits.Columns*split, float64(split)/float64(finest)
		l.box = o.box.Scaled(scale, scale)
		centre := middle(l.box)
		eachCell(target.Rect{centre.X - reach, centre.Y - reach, centre.X + reach, centre.Y + reach}, side, func(i int, _ scene.Point) {
			row, column := i/side, i%side
			l.anchor = (row/split*logits.Columns+column/split)*len(anchor.Pyramid.Points) + first + row%split*split + column%split
			z := logits.Values[l.anchor*width:][:width]
			l.iou = max(boxOf(z[c.classes:], row, column).IoU(l.box), leastIoU)
			l.fit = l.iou * l.iou * l.iou * math.Sqrt(sigmoid(float64(z[o.class])+anchor.Prior)*sigmoid(float64(z[width-1])))
			if cells[c.under(split, row, column)].piece == p && l.fit > 0 {
				c.nearby = append(c.nearby, l)
			}
		})
		first += split * split
	}
}

// anchorLoss returns the binary cross-entropy of an anchor's objectness, and of an object's classes, and writes a multiple of its gradient. Where some
// classes are unsought, background may be an object of those, so it teaches only that the other classes are absent.
func (c *pyramidCriterion) anchorLoss(l *lesson, unsought []bool, logits, gradient []float32, factor float64) (sum float64) {
	const faint = -7 // background below this logit has nothing left to learn
	learn := func(k int, prior, y, weight float64) {
		z := float64(logits[k]) + prior
		p := sigmoid(z)
		sum, gradient[k] = sum+float64(weight*(float64((1-y)*z)-elementary.Log(p))), float32(factor*weight*(p-y))
	}
	objectness, weight := len(logits)-1, 1.0
	switch {
	case l.piece != nil:
		learn(objectness, 0, 1, 1)
	case logits[objectness] < faint:
		return 0
	case unsought == nil:
		learn(objectness, 0, 0, 1)
		return sum
	default:
		weight = sigmoid(float64(logits[objectness]))
	}
	for k := range c.classes {
		if l.piece != nil && k == l.class {
			learn(k, anchor.Prior, float64(l.iou*l.certainty), weight)
		} else if l.piece != nil || !unsought[k] {
			learn(k, anchor.Prior, 0, weight)
		}
	}
	return sum
}
