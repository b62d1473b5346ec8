package model

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"io"

	"pupil/internal/net/novelty"
)

// ID identifies a model as it answers, in 16 hexadecimal digits. It covers the network with its input and its precision, and all that a classifier adds,
// such as its calibration, its recalls and its other stages. c may be nil. settings are any further ones that change the answers.
func (m *Model) ID(c *Classifier, settings ...float64) string {
	sum := sha256.New()
	m.identify(sum, c)
	numbers(sum, settings)
	return fmt.Sprintf("%.8x", sum.Sum(nil))
}

func (m *Model) identify(w io.Writer, c *Classifier) {
	fmt.Fprintln(w, m.Digest, m.Quantized(), m.Rough(), m.Coarse)
	if c == nil {
		return
	}
	fmt.Fprintf(w, "%s %q %q\n", c.Task().Name(), c.Classes, c.prompts)
	numbers(w, c.Calibration())
	identifyDetector(w, c.Detector)
	if r := c.Confidence; r != nil {
		numbers(w, append([]float64{r.Temperature}, r.Bias...))
	}
	if h := c.Head; h != nil {
		fmt.Fprintln(w, "head", h.Faces)
		numbers(w, h.Weights, h.Bias)
		if h.Threshold != nil {
			fmt.Fprintln(w, "threshold", h.Threshold.Probability)
		}
	}
	if q := c.quick; q != nil {
		fmt.Fprintln(w, "quick", q.Threshold)
		numbers(w, q.Weights, q.Bias)
		identifyDetector(w, q.Detector)
	}
	if rule := c.cascade; rule != nil {
		fmt.Fprintln(w, "cascade", rule.Threshold)
		rule.Teacher.Model.identify(w, rule.Teacher.Classifier)
	}
}

func identifyDetector(w io.Writer, d *novelty.Detector) {
	if d != nil {
		fmt.Fprintln(w, "novelty", d.Limit)
		numbers(w, d.Basis)
	}
}

// numbers writes some lists, each after its length.
func numbers[F float32 | float64](w io.Writer, lists ...[]F) {
	for _, list := range lists {
		fmt.Fprintln(w, len(list))
		_ = binary.Write(w, binary.LittleEndian, list) // A hash takes anything.
	}
}
