package loss_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/base/random"
	"pupil/loss"
)

const contrastTemperature = 0.2

func contrastive(t *testing.T, samples, width int) (*loss.Loss, *loss.State) {
	t.Helper()
	c := loss.DefaultConfig(loss.Contrastive)
	c.Weight, c.StudentTemperature = 3, contrastTemperature
	l := must(loss.New([]loss.Config{c}, []loss.Head{{Student: width}}, samples, 1))
	return l, must(l.NewState())
}

// supCon is equation 2 of Khosla et al. 2020, as a mean over the anchors, for labels that are distributions over three classes.
func supCon(features []float64, width int, labels [][3]float64) float64 {
	rows := slices.Collect(slices.Chunk(features, width))
	dot := func(a, b []float64) (sum float64) {
		for i := range a {
			sum += a[i] * b[i]
		}
		return sum
	}
	var value, anchors float64
	for i, a := range rows {
		var positives, similarity, partition float64
		for j, b := range rows {
			if j != i && labels[j] != [3]float64{} {
				s, same := dot(a, b)/math.Sqrt(dot(a, a)*dot(b, b))/contrastTemperature, dot(labels[i][:], labels[j][:])
				positives, similarity, partition = positives+same, similarity+same*s, partition+math.Exp(s)
			}
		}
		if positives > 0 {
			value, anchors = value+min(positives, 1)*(math.Log(partition)-similarity/positives), anchors+min(positives, 1)
		}
	}
	return value / max(anchors, 1)
}

// The value and the gradient are those of the formula, and have the same bits however the batch is cut into lanes.
func TestContrastive(t *testing.T) {
	const width = 7 // which leaves half of a word empty
	for name, c := range map[string]struct {
		labels, others []int
		shares         []float64
	}{
		"pairs":               {labels: []int{0, 0, 1, 1, 2, 2}},
		"single, unlabelled":  {labels: []int{0, 1, 0, -1, 2, 0}},
		"blends":              {[]int{0, 0, 1, 2, 1, 0}, []int{0, 2, 1, 2, -1, 1}, []float64{0, 0.3, 0, 0, 0.4, 0.5}},
		"no two of one class": {labels: []int{0, 1, 2, -1, -1, -1}},
	} {
		t.Run(name, func(t *testing.T) {
			labels := make([][3]float64, len(c.labels))
			for i, label := range c.labels {
				if c.others == nil && label >= 0 {
					labels[i][label] = 1
				} else if c.others != nil && c.others[i] >= 0 {
					labels[i][label] += 1 - c.shares[i]
					labels[i][c.others[i]] += c.shares[i]
				}
			}
			features := normals(random.New(random.PurposeTest, 31), len(labels)*width, 2)
			b := loss.Batch{Heads: []loss.Pair{{Student: features}}, Labels: c.labels, Others: c.others, Shares: c.shares}
			l, state := contrastive(t, len(labels), width)
			whole := evaluate(t, l, []int{6}, b, state, 0)
			within(t, "loss", []float64{whole.Loss}, []float64{3 * supCon(features, width, labels)}, 1e-5, 1e-6)
			slopes := make([]float64, len(features))
			for i := range slopes {
				const h = 1e-5
				above, below := slices.Clone(features), slices.Clone(features)
				above[i], below[i] = above[i]+h, below[i]-h
				slopes[i] = 3 * (supCon(above, width, labels) - supCon(below, width, labels)) / (2 * h)
			}
			within(t, "gradient", whole.Gradients[0], slopes, 1e-4, 1e-6)
			for _, cut := range [][]int{{3, 3}, {1, 0, 4, 1}, {1, 1, 1, 1, 1, 1}} {
				parts := evaluate(t, l, cut, b, state, 0)
				if sameGlobal(t, whole, parts); !slices.Equal(gradientBits(whole), gradientBits(parts)) {
					t.Errorf("the cut %v changes the gradient", cut)
				}
			}
		})
	}
}

func TestContrastiveOfSilentFeatures(t *testing.T) {
	l, state := contrastive(t, 4, 2)
	r := evaluate(t, l, []int{2, 2}, loss.Batch{Heads: []loss.Pair{{Student: make([]float64, 8)}}, Labels: []int{0, 0, 1, 1}}, state, 0)
	within(t, "loss and gradient", append(r.Gradients[0], r.Loss), append(make([]float64, 8), 3*math.Log(3)), 1e-9, 1e-12)
}

func TestContrastiveRefusals(t *testing.T) {
	term := []loss.Config{loss.DefaultConfig(loss.Contrastive)}
	if _, err := loss.New(term, []loss.Head{{Student: 4}}, 4096, 1); err == nil || !strings.Contains(err.Error(), "at most 2048") {
		t.Errorf("a huge batch: %v", err)
	}
	if _, err := loss.New(term, []loss.Head{{Student: 4, Positions: 4}}, 8, 1); err == nil || !strings.Contains(err.Error(), "pooled features") {
		t.Errorf("a map: %v", err)
	}
	l, state := contrastive(t, 2, 1)
	b := loss.Batch{Heads: []loss.Pair{{Student: []float64{1, 2}}}, Labels: []int{0, 0}}
	if _, err := l.Lane(1, 2).Evaluate(b, state, 0, alone); !errors.Is(err, loss.ErrBatch) {
		t.Errorf("a lane beyond the batch: %v", err)
	}
}
