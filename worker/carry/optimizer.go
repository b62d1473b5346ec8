package carry

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/job/setup"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/worker/optim"
)

// optimizerOf returns that of a student with some initial parameters.
func optimizerOf(j *setup.Job, initial []float32) (optim.Optimizer, error) {
	o, g := j.Spec.Optimizer, j.Student.Graph()
	stages, err := g.Stages(j.Spec.Student.Freeze)
	if err != nil {
		return nil, fmt.Errorf("student.freeze: %w", err)
	}
	frozen := map[int]bool{} // by offset; their gradients are 0, so only decay would change them
	for _, op := range stages {
		if op.Weight != nil {
			frozen[op.Weight.Offset] = true
		}
	}
	factors := layerFactors(g, len(stages), o.LayerDecay)
	if arch.IsDetector(j.StudentConfig.Architecture) {
		factors = withFasterHeads(g, factors)
	}
	var groups []optim.Group
	size, heads := 0, headsStart(g)
	for _, p := range j.Student.Params() {
		group := optim.Group{Offset: p.Offset, Len: p.Len, Decay: p.Kind == graph.Weight && !frozen[p.Offset], Factor: factors[p.Offset]}
		if o.Relative && p.Offset >= heads && !j.Spec.Student.Replaces {
			group.Factor = headFactor
		} else if o.Relative {
			group.Factor = cmp.Or(group.Factor, 1) * relativeFactor(initial[p.Offset:][:p.Len], p.Len/p.Shape[0])
		}
		if (len(p.Shape) == 4 || len(p.Shape) == 2 && o.Dense) && p.Shape[1] > 1 {
			group.Columns = p.Shape[0]
		}
		groups = append(groups, group)
		size = max(size, p.Offset+p.Len)
	}
	return optim.New(optim.Config{
		Name: o.Name, WeightDecay: o.WeightDecay, Momentum: o.Momentum, Nesterov: o.Nesterov,
		TrustCoefficient: o.TrustCoefficient, Beta1: o.Betas[0], Beta2: o.Betas[1], Epsilon: o.Epsilon, Threads: j.Threads,
	}, size, groups)
}

// headFactor takes the place of relativeFactor in the heads, whose first weights say nothing about the scale that they must reach.
const headFactor = 0.2

// headsStart is the number of parameters before those of the first layer after the pooled features.
func headsStart(g *graph.Graph) int {
	for _, op := range g.Ops {
		if op.Out > g.Value(graph.Pooled) && op.Weight != nil {
			return op.Weight.Offset
		}
	}
	return graph.Len(g.Params)
}

// relativeFactor returns the learning rate factor with which a step of Adam changes each layer's outputs by a similar share. Such a step moves an output
// by up to rate * fanIn inputs, while the output itself is about rms * sqrt(fanIn) inputs.
func relativeFactor(values []float32, fanIn int) float64 {
	const (
		leastFanIn = 64   // so that biases and depthwise filters do not outrun the other tensors
		unknown    = 0.01 // stands in for the scale of a tensor of zeros
	)
	squares := 0.0
	for _, v := range values {
		squares += float64(float64(v) * float64(v))
	}
	return cmp.Or(math.Sqrt(squares/float64(len(values))), unknown) / math.Sqrt(float64(max(fanIn, leastFanIn)))
}

// layerFactors returns the learning rate factors of the backbone's parameters, by offset. They rise geometrically from first, for the layer that
// follows the frozen operations, towards 1, which is the factor of all layers after the pooling. A first of 0 gives none.
func layerFactors(g *graph.Graph, frozen int, first float64) map[int]float64 {
	if first == 0 {
		return nil
	}
	pooling := slices.IndexFunc(g.Ops, func(op graph.Op) bool { return op.Out == g.Value(graph.Pooled) })
	layers := slices.DeleteFunc(slices.Clone(g.Ops[frozen:pooling]), func(op graph.Op) bool { return op.Weight == nil })
	factors := map[int]float64{}
	for i, op := range layers {
		factor := elementary.Exp(elementary.Log(first) * float64(len(layers)-i) / float64(len(layers)))
		factors[op.Weight.Offset] = factor
		if op.Bias != nil {
			factors[op.Bias.Offset] = factor
		}
		if op.Norm != nil {
			factors[op.Norm.Scale.Offset], factors[op.Norm.Shift.Offset] = factor, factor
		}
	}
	return factors
}

// withFasterHeads adds the last layers of one of arch.Detectors to some learning rate factors. At the usual rate, the objectness of things that COCO treats
// as background takes hundreds of steps to reach the default threshold.
func withFasterHeads(g *graph.Graph, others map[int]float64) map[int]float64 {
	const faster = 4
	factors := map[int]float64{}
	maps.Copy(factors, others)
	for _, head := range arch.Heads(g) {
		for _, p := range slices.Concat(head.Classes.Tensors(), head.Boxes.Tensors()) {
			factors[p.Offset] = faster
		}
	}
	return factors
}
