package onnxgraph

import "slices"

// PyTorch's exporter computes the indices of as_strided, which ConvNeXt's head has, with a loop over the axes. These operators unroll such code.

// body enters the subgraph of an attribute, whose inputs are some tensors.
func (n node) body(attribute string, inputs []*tensor, outputs int) node {
	g := n.Attributes[attribute].Graph
	n.require(g != nil && len(g.Inputs) == len(inputs) && len(g.Outputs) >= outputs, "its %s is missing, or has other inputs or outputs", attribute)
	n.spend(nodeCost + len(inputs))
	for _, inner := range g.Nodes {
		n.spend(nodeCost + len(inner.Out))
	}
	n.scope = n.translator.scope(g, n.scope)
	for i, p := range g.Inputs {
		n.known[p.Name] = inputs[i]
	}
	return n
}

func (n node) branch() *tensor {
	name := "else_branch"
	if n.scalar(0, "", 0) != 0 {
		name = "then_branch"
	}
	inner := n.body(name, nil, n.result+1)
	return inner.get(inner.source.Outputs[n.result].Name)
}

// loop supports a fixed number of turns, and the outputs that go from one to the next.
func (n node) loop() *tensor {
	n.require(n.has(0) && !n.has(1) && n.result < len(n.In)-2, "only a loop with a fixed number of turns is supported")
	carried := []*tensor{integers(nil, 1)} // the first is the condition, which such a loop ignores
	for i := 2; i < len(n.In); i++ {
		carried = append(carried, n.any(i))
	}
	for turn := range whole(n.scalar(0, "", 0)) {
		inner := n.body("body", slices.Insert(slices.Clone(carried), 0, integers(nil, turn)), len(carried))
		for i := range carried {
			carried[i] = inner.get(inner.source.Outputs[i].Name)
		}
	}
	return carried[n.result+1]
}

func (n node) sequence() []*tensor {
	x := n.any(0)
	n.require(x.isSequence, "input 0 must be a sequence")
	n.spend(len(x.sequence))
	return x.sequence
}

func (n node) sequenceInsert() *tensor {
	n.require(!n.has(2), "only appending is supported")
	return &tensor{isSequence: true, sequence: append(slices.Clone(n.sequence()), n.constant(1))}
}

func (n node) concatFromSequence() *tensor {
	n.require(n.integer("new_axis", 0) == 0, "new_axis is not supported")
	return n.concatenated(n.sequence())
}
