package fewshot

import (
	"pupil/internal/base/random/elementary"
	"pupil/internal/kernel"
	"pupil/loss"
)

// mostJointClasses limits the classes of a neighbourTerm, whose time grows with their square.
const mostJointClasses = 200

// neighbourTerm is the prior mutual information between the answer for each of a site's images and the mean answer for its neighbours, which take the
// teacher's part. Package loss computes the term, and its m and d learn the frequencies of the site's classes.
type neighbourTerm struct {
	*siteFit
	lane  *loss.Lane
	state *loss.State
	pair  loss.Pair
}

// slowly is the share of the way to the prior that the offsets of the site's logits go in a step. If they kept up, the first answers would fix the classes' sizes.
const slowly = 0.05

// newNeighbourTerm returns a term whose prior goes all the way to the joint's marginal in each step. One that lags rewards a class for being larger than
// expected, so a large class swallows its neighbour.
func newNeighbourTerm(f *siteFit) (*neighbourTerm, error) {
	c := loss.DefaultConfig(loss.PriorMutualInformation)
	c.Weight, c.Joint, c.Start, c.Prior.Rate = f.Information, loss.JointSymmetric, loss.Start{}, 1
	switch f.Term {
	case LaggingPrior:
		c.Prior.Rate = slowly
	case UniformPrior:
		c.Prior.Update, c.Prior.Deviation = loss.UpdateNone, 0
	}
	l, err := loss.New([]loss.Config{c}, []loss.Head{{Teacher: f.Classes, Student: f.Classes}}, len(f.rows), 0)
	if err != nil {
		return nil, err
	}
	t, cells := &neighbourTerm{siteFit: f, lane: l.Lane(0, len(f.rows))}, len(f.rows)*f.Classes
	t.pair = loss.Pair{Teacher: make([]float64, cells), Student: make([]float64, cells)}
	t.state, err = l.NewState()
	return t, err
}

// descend takes a gradient step from the last prediction, and gives the site the new prior.
func (t *neighbourTerm) descend() error {
	const floor, logFloor = 1e-12, -27.6
	n, mean := t.Classes, make([]float64, t.Classes)
	for at, i := range t.rows {
		clear(mean)
		for _, near := range t.near[at] {
			for k, p := range t.p[t.rows[near.Index]*n:][:n] {
				mean[k] += p
			}
		}
		kernel.Logs(t.pair.Teacher[at*n:][:n], mean, floor, logFloor) // whose softmax is the mean
		copy(t.pair.Student[at*n:], t.logP[i*n:][:n])
	}
	r, err := t.lane.Evaluate(loss.Batch{Heads: []loss.Pair{t.pair}}, t.state, 0, func([]int64) error { return nil })
	if err != nil {
		return err
	}
	gradient, biases, shares, mutual := t.logits, make([]float64, n), mean, r.Gradients[0]
	for i, image := range t.sample {
		weight := t.target(i, shares)
		for k, share := range shares {
			g := float64(weight * (t.p[i*n+k] - share))
			if t.Labels[image] < 0 {
				g, mutual = g+mutual[0], mutual[1:]
			}
			gradient[i*n+k], biases[k] = float32(g), biases[k]+g
		}
	}
	t.update(gradient, biases)
	t.state = r.State
	t.followPrior()
	return nil
}

// followPrior moves the offsets of the site's logits towards the prior's logarithms. Each class counts one image more, so that an empty one can come back.
func (t *neighbourTerm) followPrior() {
	if t.Term == LaggingPrior {
		t.state.Priors[0].LogProbabilities(t.sitePrior)
		return
	}
	logs, images := make([]float64, t.Classes), float64(len(t.rows))
	t.state.Priors[0].LogProbabilities(logs)
	for k, log := range logs {
		share := (float64(images*elementary.Exp(log)) + 1) / (images + float64(t.Classes))
		t.sitePrior[k] += float64(slowly * (elementary.Log(share) - t.sitePrior[k]))
	}
}
