package masks

import (
	"math"
	"os"
	"strconv"

	"pupil/internal/data/target"
	"pupil/internal/kernel"
	"pupil/internal/task"
	"pupil/internal/task/scene"
)

func knob(name string, usual float64) float64 {
	if v, err := strconv.ParseFloat(os.Getenv("K_"+name), 64); err == nil {
		return v
	}
	return usual
}

var sharp = knob("SHARP", 2)

// Criterion is the cross-entropy of each cell with the classes' shares in it, which places edges more finely than the cells.
func (Task) Criterion(s scene.Settings) scene.Criterion { return &criterion{Settings: s} }

type criterion struct {
	scene.Settings
	classes int

	// Of all cells of a batch:
	wanted    []float64 // [cells, classes], times the classes' weights; zeros where nothing is known
	predicted []float64 // likewise: the student's probabilities, and then their logarithms
	guessed   []bool
}

// Evaluate implements scene.Criterion. Labelled cells are a weighted mean. Doubtful cells count as zeros among the guessed ones, so that a few sure
// ones weigh little.
func (c *criterion) Evaluate(scenes []scene.Scene, logits []task.Map, gradient []float32, weights scene.Parts, progress float64) (loss scene.Parts) {
	if c.wanted == nil {
		c.classes = logits[0].Channels
		c.wanted, c.predicted, c.guessed = make([]float64, len(gradient)), make([]float64, len(gradient)), make([]bool, len(gradient)/c.classes)
	}
	clear(c.wanted)
	var total scene.Parts
	for i, s := range scenes {
		m, first := &logits[i], i*len(logits[i].Values)
		for j, z := range m.Values {
			c.predicted[first+j] = float64(z)
		}
		for cell := range m.Rows * m.Columns {
			at := scene.Centre(cell/m.Columns, cell%m.Columns, m.Rows, m.Columns)
			piece, wanted := s.At(at), c.wanted[first+cell*c.classes:][:c.classes]
			if c.guessed[first/c.classes+cell] = piece.Label == nil; piece.Label != nil {
				piece.Label.(*label).addShares(wanted, piece.ToImage, at, 1/float64(m.Columns))
				total.Labelled += c.weigh(wanted)
			} else if piece.ToImage.Apply(at).In(scene.Whole) {
				total.Guessed += c.guess(wanted, piece, at, progress)
			}
		}
	}
	softmax(c.predicted, c.classes)
	total = scene.Parts{Labelled: max(total.Labelled, 1), Guessed: max(total.Guessed, 1)}
	for cell, guessed := range c.guessed {
		factor, sum := weights.Labelled/total.Labelled, 0.0
		if guessed {
			factor = weights.Guessed / total.Guessed
		}
		wanted := c.wanted[cell*c.classes:][:c.classes]
		for _, t := range wanted {
			sum += t
		}
		for k, t := range wanted {
			gradient[cell*c.classes+k] = float32(factor * (float64(sum*c.predicted[cell*c.classes+k]) - t))
		}
	}
	kernel.Logs(c.predicted, c.predicted, 0x1p-1000, -693)
	for i, t := range c.wanted {
		if t > 0 && c.guessed[i/c.classes] {
			loss.Guessed -= float64(t*c.predicted[i]) / total.Guessed
		} else if t > 0 {
			loss.Labelled -= float64(t*c.predicted[i]) / total.Labelled
		}
	}
	return loss
}

// weigh applies the classes' weights, and returns the sum.
func (c *criterion) weigh(wanted []float64) (sum float64) {
	for k := range wanted {
		if c.ClassWeights != nil {
			wanted[k] *= c.ClassWeights[k]
		}
		sum += wanted[k]
	}
	return sum
}

// guess writes what is wanted of an unlabelled cell: the sharpened geometric mean of both teachers' probabilities, or zeros if that is doubtful. It
// returns the cell's weight in either case.
func (c *criterion) guess(wanted []float64, p *scene.Piece, at scene.Point, progress float64) float64 {
	trust := 0.0
	if p.Answers != nil {
		trust = c.TrustAt(progress)
		scene.Add(wanted, p.Answers, p.ToImage.Apply(at), sharp*trust)
	}
	scene.Add(wanted, p.Guess, p.ToPlain.Apply(at), sharp*(1-trust))
	softmax(wanted, c.classes)
	sure := false
	for _, t := range wanted {
		sure = sure || t >= c.Confidence
	}
	weight := c.weigh(wanted)
	if !sure {
		clear(wanted)
	}
	return weight
}

// softmax turns rows of logits into probabilities. One that is not finite gives NaN, which the trainer reports.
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

// addShares adds the share of each class in a square of a view, by four of its points.
func (l *label) addShares(shares []float64, toImage scene.Transform, centre scene.Point, side float64) {
	for _, dy := range [...]float64{-side / 4, side / 4} {
		for _, dx := range [...]float64{-side / 4, side / 4} {
			if class := l.at(toImage.Apply(scene.Point{X: centre.X + dx, Y: centre.Y + dy})); class != target.Unknown {
				shares[class] += 0.25
			}
		}
	}
}
