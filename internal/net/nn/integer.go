package nn

import (
	"fmt"
	"slices"

	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/qat"
	"pupil/storage/safetensors"
)

// Integer is the network of a model as package qat takes it. It is for the packages of this module.
func (n *Network) Integer(c ModelConfig) qat.Student {
	g := new(*n.graph)
	g.Input = graph.Preparation{Mean: make([]float64, c.Channels), Std: slices.Repeat([]float64{1}, c.Channels)}
	if c.Normalize != nil {
		g.Input.Mean, g.Input.Std = c.Normalize.Mean, c.Normalize.Std
	}
	return qat.Student{Graph: g, Boxes: c.Decoder > 0 && c.Outputs > len(c.Classes)}
}

// FreezeAsTrained is Freeze, except that a student that was trained for integers computes in integers, as on its chip. Only an Inference that is asked
// for the FeatureMap then computes in float32. s must not change any more.
func (n *Network) FreezeAsTrained(s *graph.State, model ModelConfig, c infer.FreezeConfig) (*Frozen, error) {
	f, err := n.Freeze(s, c)
	if err != nil || s.Ranges == nil {
		return f, err
	}
	if f.integer, err = n.Integer(model).Freeze(s); err != nil {
		return nil, fmt.Errorf("%s: %s: %w", WeightsFile, qat.RangesTensor, err)
	}
	return f, nil
}

// takeRanges takes the ranges out of a file's tensors, if it has any.
func takeRanges(given map[string]safetensors.Tensor, faults *faultList) []float32 {
	t, ok := given[qat.RangesTensor]
	if !ok {
		return nil
	}
	return slices.Clone(take(&graph.Param{Name: qat.RangesTensor, Shape: t.Shape}, given, faults))
}
