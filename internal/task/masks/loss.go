package masks

import (
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

// Criterion is the cross-entropy of each cell with the classes' shares in it, which places edges more finely than the cells.
func (Task) Criterion(s scene.Settings) scene.Criterion { return &criterion{Settings: s} }

type criterion struct {
	scene.Settings
	classes    int
	correction task.Map  // of the guesses for the scene at hand
	offsets    []float64 // of its logits, which take back a part of what the classes' weights add
	margin     float64   // of logits, that Confidence stands for
	scratch    []float64

	// Of all cells of a batch:
	wanted    []float64 // [cells, classes], times the classes' weights; zeros where nothing is known
	predicted []float64 // likewise: the student's probabilities, and then their logarithms
	labels    []*label  // nil where it is guessed
}

func (c *criterion) prepare(classes, values int) {
	c.classes, c.scratch, c.margin = classes, make([]float64, 2*classes), elementary.Log(max(c.Confidence, 0.5)/max(1-c.Confidence, 1e-9))
	c.wanted, c.predicted, c.labels = make([]float64, values), make([]float64, values), make([]*label, values/classes)
	if c.ClassWeights == nil {
		c.ClassWeights = slices.Repeat([]float64{1}, classes)
	}
	for _, weight := range c.ClassWeights {
		c.offsets = append(c.offsets, -debias*elementary.Log(weight))
	}
}

// Evaluate implements scene.Criterion. Labelled cells are a weighted mean. Doubtful cells count as zeros among the guessed ones, so that a few sure
// ones weigh little.
func (c *criterion) Evaluate(scenes []scene.Scene, logits []task.Map, gradient []float32, weights scene.Parts) (loss scene.Parts) {
	if c.wanted == nil {
		c.prepare(logits[0].Channels, len(gradient))
	}
	clear(c.wanted)
	var total scene.Parts
	for i, s := range scenes {
		m, first := &logits[i], i*len(logits[i].Values)
		for j, z := range m.Values {
			c.predicted[first+j] = float64(z)
		}
		if s[0].Label == nil && s[0].Answers != nil {
			c.align(&s[0])
		}
		for cell := range m.Rows * m.Columns {
			at := scene.Centre(cell/m.Columns, cell%m.Columns, m.Rows, m.Columns)
			piece, wanted := s.At(at), c.wanted[first+cell*c.classes:][:c.classes]
			l, _ := piece.Label.(*label)
			if c.labels[first/c.classes+cell] = l; l != nil {
				l.addShares(wanted, piece.ToImage, at, 1/float64(m.Columns))
				total.Labelled += c.weigh(wanted)
			} else if piece.ToImage.Apply(at).In(scene.Whole) {
				total.Guessed += c.guess(wanted, piece, at, 1/float64(m.Columns))
			}
		}
	}
	softmax(c.predicted, c.classes)
	total = scene.Parts{Labelled: max(total.Labelled, 1), Guessed: max(total.Guessed, 1)}
	for cell, l := range c.labels {
		factor, sum, wanted := weights.Labelled/total.Labelled, 0.0, c.wanted[cell*c.classes:][:c.classes]
		if l == nil {
			factor = weights.Guessed / total.Guessed
		}
		for _, t := range wanted {
			sum += t
		}
		for k, t := range wanted {
			gradient[cell*c.classes+k] = float32(factor * (float64(sum*c.predicted[cell*c.classes+k]) - t))
		}
		if l != nil && len(l.unsought) > 0 {
			l.poolGround(wanted[l.ground], c.predicted[cell*c.classes:], gradient[cell*c.classes:], factor)
		}
	}
	kernel.Logs(c.predicted, c.predicted, 0x1p-1000, -693)
	for i, t := range c.wanted {
		if t > 0 && c.labels[i/c.classes] == nil {
			loss.Guessed -= float64(t*c.predicted[i]) / total.Guessed
		} else if t > 0 {
			loss.Labelled -= float64(t*c.predicted[i]) / total.Labelled
		}
	}
	return loss
}

// poolGround asks of a cell's background only that it is the background or a class that was not sought (Cermelli et al., 2020). The background's
// probability becomes the sum of theirs, and its part of the gradient is divided among them.
func (l *label) poolGround(wanted float64, predicted []float64, gradient []float32, factor float64) {
	sum := predicted[l.ground]
	for _, k := range l.unsought {
		sum += predicted[k]
	}
	for _, k := range l.unsought {
		part := float32(factor * wanted * predicted[k] / sum) // softmax leaves no probability at 0
		gradient[k], gradient[l.ground] = gradient[k]-part, gradient[l.ground]+part
	}
	predicted[l.ground] = sum
}

// weigh applies the classes' weights, and returns the sum.
func (c *criterion) weigh(wanted []float64) (sum float64) {
	for k := range wanted {
		wanted[k] = float64(wanted[k] * c.ClassWeights[k])
		sum += wanted[k]
	}
	return sum
}

// softmax turns rows of logits into probabilities. It keeps the kernel's input in range whatever they are.
func softmax(rows []float64, width int) {
	for at := 0; at < len(rows); at += width {
		row, top := rows[at:][:width], math.Inf(-1)
		for _, z := range row {
			if z > top {
				top = z
			}
		}
		for k, z := range row {
			if row[k] = z - top; !(row[k] > -600) {
				row[k] = -600
			}
		}
	}
	kernel.Exps(rows, rows)
	for at := 0; at < len(rows); at += width {
		row, sum := rows[at:][:width], 0.0
		for _, e := range row {
			sum += e
		}
		for k := range row {
			row[k] *= 1 / sum
		}
	}
}

// addShares adds the share of each class in a square of a view.
func (l *label) addShares(shares []float64, toImage scene.Transform, centre scene.Point, side float64) {
	for _, at := range quarters(centre, side) {
		if class := l.at(toImage.Apply(at)); class != target.Unknown {
			shares[class] += 0.25
		}
	}
}

// quarters returns the centres of a square's quarters.
func quarters(c scene.Point, side float64) [4]scene.Point {
	d := float64(side / 4)
	return [4]scene.Point{{X: c.X - d, Y: c.Y - d}, {X: c.X + d, Y: c.Y - d}, {X: c.X - d, Y: c.Y + d}, {X: c.X + d, Y: c.Y + d}}
}
