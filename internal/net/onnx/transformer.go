package onnx

import (
	"math"
	"slices"

	"pupil/internal/net/encode"
	"pupil/internal/net/graph"
)

// A sequence of tokens is [N, tokens, width] in the file.

// nodes makes nodes whose outputs are named below one name.
type nodes struct {
	*writer
	name string
}

// to adds a node whose output is called step.
func (n nodes) to(step, operator string, in ...string) string {
	return n.node(operator, in, n.name+"/"+step)
}

// list is a constant of int64, as shapes and indices are.
func (n nodes) list(step string, values ...int) string {
	n.raw(n.name+"/"+step, elementInt64, []int{len(values)}, encode.Int64(values...))
	return n.name + "/" + step
}

func (n nodes) reshape(step, x string, shape ...int) string {
	return n.to(step, "Reshape", x, n.list(step+"/shape", shape...))
}

func (n nodes) transpose(step, x string, order ...int) string {
	return n.node("Transpose", []string{x}, n.name+"/"+step, integers("perm", order...))
}

func (n nodes) slice(step, x string, axis, from, to int) string {
	return n.to(step, "Slice", x, n.list(step+"/from", from), n.list(step+"/to", to), n.list(step+"/axis", axis))
}

func (n nodes) constant(p *graph.Param) string { return n.tensor(p.Name, p.Shape, p.Data) }

func (n nodes) norm(x, out string, s *graph.Sublayer) string {
	return n.node("LayerNormalization", []string{x, n.constant(s.Norm.Weight), n.constant(s.Norm.Bias)}, out, real("epsilon", s.Epsilon))
}

func (n nodes) affine(step, x string, a graph.Affine) string {
	transposed := make([]float32, a.Weight.Len)
	a.Weight.Inward(transposed, a.Weight.Data)
	x = n.to(step, "MatMul", x, n.tensor(a.Weight.Name, []int{a.Weight.Shape[1], a.Weight.Shape[0]}, transposed))
	if a.Bias != nil {
		x = n.to(step+"/biased", "Add", x, n.constant(a.Bias))
	}
	return x
}

// residual ends a sublayer.
func (n nodes) residual(x, branch string, s *graph.Sublayer) {
	if s.Gain != nil {
		branch = n.to("scaled", "Mul", branch, n.constant(s.Gain))
	}
	n.node("Add", []string{x, branch}, n.name)
}

func (w *writer) tokens(o graph.Op, in []string, out string) {
	n, patches, all := nodes{w, out}, w.net.Values[o.In[0]], w.net.Values[o.Out]
	x := n.transpose("patches", n.reshape("planes", in[0], 0, 0, -1), 0, 2, 1)
	if leading := all.W - patches.H*patches.W; leading > 0 {
		x = n.to("padded", "Pad", x, n.list("pads", 0, leading, 0, 0, 0, 0))
	}
	w.node("Add", []string{x, w.tensor(o.Name, []int{all.W, all.C}, w.net.Embedding(o))}, out)
}

func (w *writer) layerNorm(o graph.Op, in []string, out string) {
	if maker := w.net.Maker(o.In[0]).Type; maker == graph.Mean || maker == graph.Take {
		in[0] = w.flatten(in[0], out+"/flat")
	}
	nodes{w, out}.norm(in[0], out, o.Sub)
}

// attend computes the attention of some queries to a sequence.
func (n nodes) attend(queries, x string, s *graph.Sublayer, in graph.Shape) string {
	head := in.C / s.Heads
	heads := func(step, x string, a graph.Affine) string {
		return n.transpose(step+"/heads", n.reshape(step+"/split", n.affine(step, x, a), 0, 0, s.Heads, head), 0, 2, 1, 3)
	}
	q, k, v := heads("q", queries, s.Query), heads("k", x, s.Key), heads("v", x, s.Value)
	if s.Rotary.Side > 0 {
		q, k = n.rotate("q", q, s.Rotary, in.W, head), n.rotate("k", k, s.Rotary, in.W, head)
	}
	q = n.to("q/scaled", "Mul", q, n.scalar(n.name+"/scale", float32(1/math.Sqrt(float64(head)))))
	weights := n.to("weights", "Softmax", n.to("scores", "MatMul", q, n.transpose("k/transposed", k, 0, 1, 3, 2)))
	return n.reshape("joined", n.transpose("tokens", n.to("mixed", "MatMul", weights, v), 0, 2, 1, 3), 0, 0, in.C)
}

// rotate turns the patches by their positions, and the tokens before them by 0.
func (n nodes) rotate(step, x string, r graph.Rotary, tokens, head int) string {
	cos, sin := r.Angles(head)
	still := tokens*head - len(cos)
	cos, sin = slices.Concat(slices.Repeat([]float32{1}, still), cos), slices.Concat(make([]float32, still), sin)
	first, second := n.slice(step+"/first", x, 3, 0, head/2), n.slice(step+"/second", x, 3, head/2, head)
	turned := n.node("Concat", []string{n.to(step+"/negative", "Neg", second), first}, n.name+"/"+step+"/turned", integer("axis", 3))
	return n.to(step+"/rotated", "Add",
		n.to(step+"/cos", "Mul", x, n.tensor("rotary.cos", []int{tokens, head}, cos)),
		n.to(step+"/sin", "Mul", turned, n.tensor("rotary.sin", []int{tokens, head}, sin)))
}

func (w *writer) attention(o graph.Op, in []string, out string) {
	n := nodes{w, out}
	x := n.norm(in[0], out+"/norm", o.Sub)
	n.residual(in[0], n.affine("out", n.attend(x, x, o.Sub, w.net.Values[o.In[0]]), o.Sub.Out), o.Sub)
}

func (w *writer) attentionPool(o graph.Op, in []string, out string) {
	latent := w.tensor(o.Sub.Class.Name, []int{1, 1, o.Sub.Class.Len}, o.Sub.Class.Data)
	w.node("Identity", []string{nodes{w, out}.attend(latent, in[0], o.Sub, w.net.Values[o.In[0]])}, out)
}

func (w *writer) mlp(o graph.Op, in []string, out string) {
	n, s := nodes{w, out}, o.Sub
	x := n.norm(in[0], out+"/norm", s)
	hidden := n.affine("up", x, s.Up)
	if s.Gate.Weight != nil {
		hidden = n.to("gated", "Mul", n.smooth(o.Act, n.affine("gate", x, s.Gate)), hidden)
	} else {
		hidden = n.smooth(o.Act, hidden)
	}
	n.residual(in[0], n.affine("down", hidden, s.Down), s)
}

// smooth is the activation of an MLP. Opset 17 has none of them, so they are written as runtimes recognise them.
func (n nodes) smooth(act graph.Activation, x string) string {
	with := func(step, operator, x string, v float32) string {
		return n.to(step, operator, x, n.scalar(n.name+"/"+step+"/by", v))
	}
	var step string
	switch act {
	case graph.SiLU:
		return n.to("activated", "Mul", x, n.to("sigmoid", "Sigmoid", x))
	case graph.QuickGELU:
		return n.to("activated", "Mul", x, n.to("sigmoid", "Sigmoid", with("steeper", "Mul", x, 1.702)))
	case graph.GELUTanh:
		cubic := n.to("cubic", "Add", x, with("small", "Mul", with("cube", "Pow", x, 3), 0.044715))
		step = n.to("tanh", "Tanh", with("inner", "Mul", cubic, float32(math.Sqrt(2/math.Pi))))
	default:
		step = n.to("erf", "Erf", with("inner", "Div", x, math.Sqrt2))
	}
	return with("activated", "Mul", n.to("double", "Mul", x, with("raised", "Add", step, 1)), 0.5)
}

// take writes tokens as the planes of a map.
func (w *writer) take(o graph.Op, in []string, out string) {
	n, s := nodes{w, out}, w.net.Values[o.Out]
	x := n.slice("some", in[0], 1, o.Sub.First, o.Sub.First+s.H*s.W)
	w.node("Reshape", []string{n.transpose("planes", x, 0, 2, 1), n.list("shape", 0, 0, s.H, s.W)}, out)
}

func (w *writer) concat(_ graph.Op, in []string, out string) {
	if w.net.Fixed != nil { // a transformer's tokens have another layout than maps
		in = []string{w.flatten(in[0], out+"/first"), w.flatten(in[1], out+"/second")}
	}
	w.node("Concat", in, out, integer("axis", 1))
}
