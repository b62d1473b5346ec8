package loss

import (
	"fmt"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
)

// This file holds the terms that are Soft or Binary. They compare a sample's logits with probabilities: its Batch.Targets, or the teacher's.

// targeted reports whether a term is computed here.
func (c *Config) targeted() bool {
	return c.Name == CrossEntropy && (c.Soft || c.Binary) || c.Name == KL && c.Binary
}

// Targets is the width of Batch.Targets, or 0 if no term looks at them.
func (l *Loss) Targets() int {
	for _, p := range l.parts {
		if p.kind == kindTarget && p.Name == CrossEntropy {
			return l.sources[p.source].student
		}
	}
	return 0
}

// checkTargets looks for values that are neither probabilities nor unknown.
func (l *Lane) checkTargets(targets []float64) error {
	i := slices.IndexFunc(targets, func(t float64) bool { return !(t <= 1+1e-9) })
	if i < 0 {
		return nil
	}
	l.sums[l.loss.layout.badLabels]++
	return &SampleError{i / l.loss.Targets(), fmt.Sprintf("the target %g is not a probability", targets[i]), ErrLabel}
}

// wanted returns the probabilities that a part asks of sample n, negative where they are unknown, and the sample's weight. That is 0 if all are.
func (l *Lane) wanted(p *part, b Batch, n int) (t []float64, weight float64) {
	x, f := l.loss.sources[p.source], &l.features[p.source]
	t = l.u[:x.student]
	if p.Name == KL {
		for j, z := range x.group(f.teacher, n, 0, x.teacher) {
			t[j], _ = sigmoid(z / p.TeacherTemperature)
		}
		return t, 1
	}
	outcomes := float64(len(t))
	if p.Binary {
		outcomes = 2
	}
	for j, y := range b.Targets[n*x.student:][:x.student] {
		if t[j] = y; y < 0 {
			continue
		}
		t[j] = float64((1-p.LabelSmoothing)*y) + p.LabelSmoothing/outcomes
		if p.Binary {
			weight = 1
		} else {
			weight += float64(y * p.classWeight(j))
		}
	}
	return t, weight
}

// predicted returns the student's probabilities for sample n, and their divergence from the wanted ones.
func (l *Lane) predicted(p *part, n int, t []float64) (s []float64, divergence float64) {
	x := l.loss.sources[p.source]
	s = l.spare[:x.student]
	for j, z := range x.group(l.features[p.source].student, n, 0, x.student) {
		s[j] = z / p.StudentTemperature
	}
	if !p.Binary {
		logSoftmax(s)
	}
	for j, z := range s {
		if !p.Binary {
			s[j] = elementary.Exp(z)
			divergence += float64(max(0, t[j]) * (floorLog(max(0, t[j])) - z))
			continue
		}
		var logS float64
		if s[j], logS = sigmoid(z); t[j] >= 0 { // log(1 - s) is log s - z
			divergence += float64(t[j]*(floorLog(t[j])-logS)) + float64((1-t[j])*(floorLog(1-t[j])-logS+z))
		}
	}
	return s, divergence
}

// sigmoid returns 1 / (1 + exp(-z)) and its logarithm.
func sigmoid(z float64) (p, logP float64) {
	e := elementary.Exp(-math.Abs(z))
	if z < 0 {
		return e / (1 + e), z - elementary.Log(1+e)
	}
	return 1 / (1 + e), -elementary.Log(1 + e)
}

// countTargets adds a part's values to the sums. The first cross_entropy also counts the labelled samples, and those that the student gets right.
func (l *Lane) countTargets(part int, b Batch) {
	p, at := &l.loss.parts[part], l.loss.layout
	for n := range l.rows(l.loss.sources[p.source]) {
		t, weight := l.wanted(p, b, n)
		if weight == 0 {
			continue
		}
		s, divergence := l.predicted(p, n, t)
		l.loss.unit.addValue(l.sums[at.values+2*part:], float64(weight*divergence))
		if part == l.loss.firstCross() {
			l.sums[at.labelled]++
			if p.hits(t, s) {
				l.sums[at.hits]++
			}
		}
	}
}

// hits reports whether the student's most probable answer is the target's.
func (p *part) hits(t, s []float64) bool {
	if !p.Binary {
		return largest(t) == largest(s)
	}
	for j, y := range t {
		if y >= 0 && (y > 0.5) != (s[j] > 0.5) {
			return false
		}
	}
	return true
}

// addTargetGradient adds weight * (s - t) where t is known.
func (l *Lane) addTargetGradient(p *part, weight float64, b Batch) {
	x := l.loss.sources[p.source]
	weight /= p.StudentTemperature * l.samples(p)
	for n := range l.rows(x) {
		t, own := l.wanted(p, b, n)
		if own == 0 {
			continue
		}
		s, _ := l.predicted(p, n, t)
		g := x.group(l.features[p.source].gradient, n, 0, x.student)
		for j, y := range t {
			if y >= 0 {
				g[j] += float64(own * weight * (s[j] - y))
			}
		}
	}
}

// samples is the number of the global batch's samples over which a part is a mean.
func (l *Lane) samples(p *part) float64 {
	if p.Given {
		return 1
	}
	if p.Name == CrossEntropy {
		return max(float64(l.sums[l.loss.layout.labelled]), 1)
	}
	return l.loss.rows(l.loss.sources[p.source])
}
