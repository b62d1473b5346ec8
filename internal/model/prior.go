package model

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/learn/confidence"
)

// This file holds what a classifier knows of how frequent its classes are.

// UsePrior makes the classifier answer for classes that are as frequent as in one place: "labels" for its training images, or the name of a site.
// It can be called only once.
func (c *Classifier) UsePrior(name string) error {
	under := c.Confidence.Under(name)
	if names := c.Confidence.Names(); names == nil {
		return errors.New("this classifier has no priors; a student for classes gets them from training, or from pupil eval RUN --write")
	} else if under == nil {
		return fmt.Errorf("this classifier has no prior %q; it has %s", name, plain.Text(strings.Join(names, ", ")))
	}
	if c.shift(under); c.cascade == nil {
		return nil
	}
	if c.cascade.Teacher.Classifier.Confidence.Names() == nil {
		return errors.New("this cascade's teacher has no priors; make the cascade again with pupil eval RUN --best")
	}
	return c.cascade.Teacher.Classifier.UsePrior(name)
}

// shift gives the classifier a record with another bias, which goes into a copy of any head.
func (c *Classifier) shift(to *confidence.Record) {
	if c.Confidence = to; c.Head != nil {
		h := *c.Head
		h.Bias, h.Confidence = slices.Clone(h.Bias), to.Folded()
		confidence.Shift(h.Bias, to)
		c.Head, c.Confidence = &h, h.Confidence
	}
	if c.cascade != nil {
		c.cascade.student = to
	}
}

// TakesBias reports whether a bias for the network's own logits can go into its weights, as an export needs.
func (m *Model) TakesBias() bool { return m.Network.Graph().LogitBias() != nil }
