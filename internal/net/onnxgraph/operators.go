package onnxgraph

import (
	"math"

	"pupil/internal/net/graph"
)

// operators are those of ONNX that can be translated, by their names.
func operators() map[string]operator {
	activation := func(act graph.Activation) operator {
		return func(n node) *tensor { return n.activated(n.computed(0), act) }
	}
	return map[string]operator{
		"Conv": node.convolution, "Gemm": node.gemm, "MatMul": node.matMul,
		"BatchNormalization": node.batchNorm, "LayerNormalization": node.layerNorm, "LpNormalization": node.lpNorm,

		"MaxPool": node.maxPool, "AveragePool": node.averagePool, "GlobalMaxPool": node.globalMaxPool, "GlobalAveragePool": node.globalAveragePool,
		"ReduceMean": node.reduce, "ReduceSum": node.reduce, "ReduceL1": node.reduce, "ReduceL2": node.reduce, "ReduceSumSquare": node.reduce,
		"ReduceMax": node.reduce, "Resize": node.resize, "Upsample": node.resize,

		"Relu": activation(graph.ReLU), "HardSwish": activation(graph.HardSwish), "HardSigmoid": node.hardSigmoid, "Clip": node.clip,
		"PRelu": node.prelu, "LeakyRelu": node.leakyReLU, "Gelu": node.gelu, "Softmax": node.softmax,
		"Sigmoid": func(n node) *tensor { return n.unary(n.computed(0), graph.Op{Type: graph.Sigmoid}) },
		"Tanh":    func(n node) *tensor { return n.unary(n.computed(0), graph.Op{Type: graph.Tanh}) },
		"Erf": func(n node) *tensor {
			n.refuse("the operator is supported only as a part of GELU")
			return nil
		},

		"Add": func(n node) *tensor { return n.sum(n.in(0), n.in(1)) }, "Sub": func(n node) *tensor { return n.sum(n.in(0), n.negated(n.in(1))) },
		"Mul": node.multiply, "Div": node.divide, "Pow": node.power, "Neg": func(n node) *tensor { return n.negated(n.in(0)) },
		"Max": node.extreme, "Min": node.extreme, "Abs": func(n node) *tensor { return n.absolute(n.in(0)) },
		"Sqrt": func(n node) *tensor { return n.squareRoot(n.in(0)) }, "Reciprocal": func(n node) *tensor { return n.inverse(n.in(0)) },

		"Identity": func(n node) *tensor { return n.any(0) }, "Dropout": node.dropout, "Cast": node.cast,
		"CastLike": func(n node) *tensor { return n.converted(n.in(0), n.in(1).whole) },
		"Reshape":  node.reshape, "Flatten": node.flatten, "Squeeze": node.squeeze, "Unsqueeze": node.unsqueeze, "Transpose": node.transpose,
		"Expand": node.expand, "Concat": node.concat, "Slice": node.slice, "Split": node.split, "Pad": node.pad, "Gather": node.gather,

		// These are supported only for constants, as in arithmetic on shapes.
		"Constant": node.literal, "ConstantOfShape": node.constantOfShape, "Shape": node.shape, "Range": node.series, "Where": node.where,
		"Floor": foldOne(math.Floor), "Ceil": foldOne(math.Ceil), "Not": foldOne(func(v float64) float64 { return truth(v == 0) }),
		"Equal": foldTwo(func(a, b float64) float64 { return truth(a == b) }),
		"Mod": func(n node) *tensor {
			return foldTwo(func(a, b float64) float64 {
				if n.integer("fmod", 0) == 0 {
					return a - float64(b*math.Floor(a/b))
				}
				return math.Mod(a, b)
			})(n)
		},
		"If": node.branch, "Loop": node.loop, "SequenceEmpty": func(node) *tensor { return &tensor{isSequence: true} },
		"SequenceInsert": node.sequenceInsert, "ConcatFromSequence": node.concatFromSequence,
	}
}
