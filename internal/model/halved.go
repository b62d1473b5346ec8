package model

import (
	"fmt"

	"pupil/internal/kernel/vector"
)

// This file runs a quick student.

// Halved returns the model as its quick student runs it: its view is the same, but the network gets the means of blocks of 2 x 2 pixels. So an image is
// decoded and resized once for both stages. Its larger layers compute in int8, which changes its logits far less than the size does. It has no Digest.
func (m *Model) Halved() (*Model, error) { return m.halved() }

func (m *Model) halve() (*Model, error) {
	if m.Config.Size%2 != 0 {
		return nil, fmt.Errorf("an input of %d pixels cannot be halved", m.Config.Size)
	}
	network, _, err := m.Config.Resized(m.Network, m.Config.Size/2)
	if err != nil {
		return nil, err
	}
	half, err := NewModel(network, m.State, m.Config)
	if err == nil {
		half.halves = true
	}
	return half, err
}

// startQuick returns the runner of the quick student, which is made when it is first needed.
func (r *Runner) startQuick() (_ *Runner, err error) {
	if r.quick != nil {
		return r.quick, nil
	}
	half, err := r.model.Halved()
	if err == nil {
		r.quick, err = half.NewRunner(r.sizes[0])
	}
	return r.quick, err
}

// glance has the quick student look at some images, and gives each one's Result its Glance. The predictor of an image decides whether that settles it.
func (r *Runner) glance(images []float32, of func(image int) (*Result, *Predictor)) error {
	quick, err := r.startQuick()
	if err != nil {
		return err
	}
	out, err := quick.Run(images)
	for i := 0; len(out.Pooled) > 0; i++ {
		to, p := of(i)
		first := p.Glance(Result{Pooled: vector.Next(&out.Pooled, r.model.Network.Features()), Logits: vector.Next(&out.Logits, r.model.Config.Outputs)})
		to.Glance, to.ByQuick, to.Logits = first.Glance, first.ByQuick, first.Logits
	}
	return err
}

// sift has the quick student answer what it can of the decoded misses. It returns the others, whose images it moves to the first slots.
func (c *computer) sift(misses []miss) (left []miss, err error) {
	err = c.runner.glance(c.values[:len(misses)*c.model.view.Len()], func(i int) (*Result, *Predictor) { return misses[i].to, c.config.quick })
	for i, miss := range misses {
		if !miss.to.ByQuick {
			copy(c.slot(len(left)), c.slot(i))
			left = append(left, miss)
		}
	}
	return left, err
}
