package review

import (
	"math"

	"pupil/internal/kernel/vector"
)

// noise models labels as noisy observations of the true classes, following Dawid and Skene (1979):
//
//	P(label | image) = sum over k of P(k | image) P(label | k),   P(k | image) = softmax(a logit[k] + b log votes[k])
//
// Expectation maximisation fits a, b and the confusions P(label | k). An inaccurate head thus gets little weight, and pairs of classes that
// people often mix up need less evidence than others.
type noise struct {
	classes int
	weights [2]float64         // a and b
	rate    float64            // of wrong labels
	mixed   map[[2]int]float64 // expected number of images, by true class and label
	sizes   []float64          // the same by true class
}

// usualImages is the weight of the prior that a class has the usual rate of wrong labels, evenly spread.
const usualImages = 50

// fitNoise fits a model. Unless it is paired, all mistakes are equally likely.
func fitNoise(guesses [][]guess, classes int, paired bool) *noise {
	n := &noise{classes: classes, weights: [2]float64{1, 0.3}, rate: 0.05, sizes: make([]float64, classes)}
	for range 25 {
		n.improve(guesses)
		if !paired {
			clear(n.mixed)
			clear(n.sizes)
		}
	}
	return n
}

func (g guess) evidence() [2]float64 {
	return [2]float64{float64(g.logit), math.Log(float64(g.votes) + 0.02)}
}

// confusion is P(label | class).
func (n *noise) confusion(class, label int) float64 {
	usual := n.rate / float64(n.classes-1)
	if class == label {
		usual = 1 - n.rate
	}
	return (n.mixed[[2]int{class, label}] + usualImages*usual) / (n.sizes[class] + usualImages)
}

// explain returns the probabilities of an image's guesses, before and after its label is known.
func (n *noise) explain(guesses []guess) (before, after [topClasses + 1]float64) {
	for k, g := range guesses {
		e := g.evidence()
		before[k] = n.weights[0]*e[0] + n.weights[1]*e[1]
	}
	vector.Softmax(before[:len(guesses)])
	sum := 0.0
	for k, g := range guesses {
		after[k] = before[k] * n.confusion(g.class, guesses[0].class)
		sum += after[k]
	}
	for k := range guesses {
		after[k] /= sum
	}
	return before, after
}

// improve takes one step of expectation maximisation, with a Newton step for the weights.
func (n *noise) improve(all [][]guess) {
	mixed, sizes := make(map[[2]int]float64, len(n.mixed)), make([]float64, n.classes)
	images, wrong := 0.0, 0.0
	var gradient [2]float64
	hessian := [2][2]float64{{1, 0}, {0, 1}}
	for _, guesses := range all {
		if len(guesses) < 2 {
			continue
		}
		before, after := n.explain(guesses)
		images, wrong = images+1, wrong+1-after[0]
		var mean [2]float64
		for k, g := range guesses {
			mixed[[2]int{g.class, guesses[0].class}] += after[k]
			sizes[g.class] += after[k]
			e := g.evidence()
			for i := range e {
				mean[i], gradient[i] = mean[i]+before[k]*e[i], gradient[i]+(after[k]-before[k])*e[i]
				hessian[i][0], hessian[i][1] = hessian[i][0]+before[k]*e[i]*e[0], hessian[i][1]+before[k]*e[i]*e[1]
			}
		}
		for i := range mean {
			hessian[i][0], hessian[i][1] = hessian[i][0]-mean[i]*mean[0], hessian[i][1]-mean[i]*mean[1]
		}
	}
	determinant := hessian[0][0]*hessian[1][1] - hessian[0][1]*hessian[1][0]
	for i := range n.weights {
		step := (hessian[1-i][1-i]*gradient[i] - hessian[i][1-i]*gradient[1-i]) / determinant
		n.weights[i] = min(max(n.weights[i]+min(max(step, -0.3), 0.3), 0), 4)
	}
	n.mixed, n.sizes, n.rate = mixed, sizes, min((wrong+1)/(images+usualImages), 0.25)
}
