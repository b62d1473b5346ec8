package fewshot

import "math"

// parameter is a tensor that Adam updates. The elements of a part share one second moment, so the steps do not depend on the features' basis.
type parameter struct {
	values, gradient []float32
	rate             float64

	momentum     []float64
	squares      []float64 // of each part; the parts have equal lengths
	fade1, fade2 float64   // the betas to the power of the steps so far
}

// newParameter returns a parameter that is all one part.
func newParameter(n int, rate float64) parameter {
	return parameter{values: make([]float32, n), gradient: make([]float32, n), rate: rate, momentum: make([]float64, n), squares: []float64{0}, fade1: 1, fade2: 1}
}

func (p *parameter) update() {
	const beta1, beta2 = 0.9, 0.99
	p.fade1, p.fade2 = float64(p.fade1*beta1), float64(p.fade2*beta2)
	n := len(p.values) / len(p.squares)
	for part := range p.squares {
		values, momentum, squares := p.values[part*n:][:n], p.momentum[part*n:][:n], 0.0
		for i, g := range p.gradient[part*n:][:n] {
			momentum[i] = float64(beta1*momentum[i]) + float64((1-beta1)*float64(g))
			squares += float64(float64(g) * float64(g))
		}
		p.squares[part] = float64(beta2*p.squares[part]) + (1-beta2)*squares/float64(n)
		step := p.rate / (1 - p.fade1) / (math.Sqrt(p.squares[part]/(1-p.fade2)) + 1e-12)
		for i, m := range momentum {
			values[i] -= float32(step * m)
		}
	}
}
