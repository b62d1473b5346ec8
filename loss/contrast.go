package loss

import (
	"math"

	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
	"pupil/internal/kernel/vector"
)

// This file holds the supervised contrastive term (Khosla et al. 2020), which compares each sample with all others of the global batch.
//
// A lane writes the bits of its samples into its own part of the sums, where the others leave zeros. So the sum gives every lane all samples, and each
// computes the same term from them.

// maxContrasted bounds the global batch, since a lane holds a value for each two samples.
const maxContrasted = 2048

// A sample's words in the sums: its labels, and then the direction of its features as two float32 to a word.
const (
	wordLabel = iota
	wordOther
	wordShare
	wordDirection
)

// contrastWords is the number of words of a sample whose features have some width.
func contrastWords(width int) int { return wordDirection + (width+1)/2 }

// contrast is a lane's workspace for one term.
type contrast struct {
	width, samples int // of the features, and of the global batch

	lengths    []float64  // [n], of the lane's features
	directions []float32  // [samples, width]
	labels     []labelled // [samples]
	products   []float32  // [samples, samples]: the directions' cosines, and then the term's gradient by them
	pulls      []float32  // [n, samples]
	moves      []float32  // [n, width]: the gradient of the lane's directions
	positives  []float64  // [samples], scratch for one anchor
	odds       []float64  // likewise
	anchors    float64    // the sum of their weights
	workspace  kernel.Workspace
}

// labelled is what Batch.answers says of a sample. The shares are 0 if it has no label.
type labelled [2]answer

// agreement is the probability that two samples are of one class.
func (a labelled) agreement(b labelled) (p float64) {
	for _, x := range a {
		for _, y := range b {
			if x.label == y.label {
				p += float64(x.share * y.share)
			}
		}
	}
	return p
}

func newContrast(n, samples, width int) *contrast {
	return &contrast{
		width: width, samples: samples, lengths: make([]float64, n), labels: make([]labelled, samples),
		directions: make([]float32, samples*width), products: make([]float32, samples*samples),
		pulls: make([]float32, n*samples), moves: make([]float32, n*width), positives: make([]float64, samples), odds: make([]float64, samples),
	}
}

// share writes the lane's samples into their words.
func (c *contrast) share(words []int64, features []float64, b Batch) {
	for n := range c.lengths {
		row, own := features[n*c.width:][:c.width], words[n*contrastWords(c.width):]
		c.lengths[n] = cosinesOf(row, row).student
		if answers, count := b.answers(n); count > 0 {
			own[wordLabel], own[wordOther], own[wordShare] = int64(answers[0].label)+1, int64(answers[1].label), int64(math.Float64bits(answers[1].share))
		}
		for j, v := range row {
			own[wordDirection+j/2] |= int64(math.Float32bits(float32(v/c.lengths[n]))) << (j % 2 * 32)
		}
	}
}

// gather reads all samples from the sum of the words.
func (c *contrast) gather(words []int64) {
	for i := range c.samples {
		own := words[i*contrastWords(c.width):]
		if c.labels[i] = (labelled{}); own[wordLabel] > 0 {
			share := math.Float64frombits(uint64(own[wordShare]))
			c.labels[i] = labelled{{int(own[wordLabel] - 1), 1 - share}, {int(own[wordOther]), share}}
		}
		for j := range c.width {
			c.directions[i*c.width+j] = math.Float32frombits(uint32(own[wordDirection+j/2] >> (j % 2 * 32)))
		}
	}
}

// evaluate returns the term's value at a temperature.
func (c *contrast) evaluate(words []int64, temperature float64) (value float64) {
	c.gather(words)
	kernel.Gemm(false, true, c.samples, c.samples, c.width, c.directions, c.width, c.directions, c.width, false, c.products, c.samples, &c.workspace)
	c.anchors = 0
	for i := range c.samples {
		weight, surprise := c.anchor(i, temperature)
		c.anchors, value = c.anchors+weight, value+float64(weight*surprise)
	}
	return value / max(c.anchors, 1)
}

// anchor returns a sample's weight, and the cross-entropy of finding its class among the other labelled samples. It replaces the sample's cosines by the
// gradient of the product of the two.
func (c *contrast) anchor(i int, temperature float64) (weight, surprise float64) {
	row, total, top := c.products[i*c.samples:][:c.samples], 0.0, math.Inf(-1)
	for j, other := range c.labels {
		if c.positives[j], c.odds[j] = 0, lowest; j != i && other != (labelled{}) {
			c.positives[j], c.odds[j] = c.labels[i].agreement(other), float64(row[j])/temperature
			total, top = total+c.positives[j], max(top, c.odds[j])
		}
	}
	if total == 0 {
		clear(row)
		return 0, 0
	}
	for j, p := range c.positives {
		c.odds[j] = max(c.odds[j]-top, lowest)
		surprise -= float64(p / total * c.odds[j])
	}
	kernel.Exps(c.odds, c.odds)
	sum := 0.0
	for _, e := range c.odds {
		sum += e
	}
	weight = min(total, 1) // a sample counts less if its class is only a part of a blend
	for j, p := range c.positives {
		row[j] = float32(weight * (c.odds[j]/sum - p/total) / temperature)
	}
	return weight, surprise + elementary.Log(sum)
}

// addGradient adds that of the lane's features, whose first sample has some number in the global batch.
func (c *contrast) addGradient(gradient []float64, first int, weight float64) {
	n := len(c.lengths)
	if n == 0 {
		return
	}
	for i := range n {
		for j := range c.samples { // a sample is an anchor, and a candidate for the others
			c.pulls[i*c.samples+j] = c.products[(first+i)*c.samples+j] + c.products[j*c.samples+first+i]
		}
	}
	kernel.Gemm(false, false, n, c.width, c.samples, c.pulls, c.samples, c.directions, c.width, false, c.moves, c.width, &c.workspace)
	for i, length := range c.lengths {
		move, direction := c.moves[i*c.width:][:c.width], c.directions[(first+i)*c.width:][:c.width]
		along, factor := vector.Dot(move, direction), weight/max(c.anchors, 1)/length
		for j := 0; length > minNorm && j < c.width; j++ {
			gradient[i*c.width+j] += float64(factor * (float64(move[j]) - float64(along*float64(direction[j]))))
		}
	}
}
