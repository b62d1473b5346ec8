package graph

import "slices"

// The types of transformers. A sequence of tokens has the shape [1, tokens, width].
const (
	Tokens        Type = "tokens" // the pixels of x as a sequence, after the class token and the registers, plus their positions
	LayerNorm     Type = "layer norm"
	Attention     Type = "attention"      // x + Gain Out(attention of Norm(x)); a shorter output has the first tokens only
	MLP           Type = "mlp"            // x + Gain Down(Act(Up(Norm(x)))), or with Act(Gate) times Up in the middle
	AttentionPool Type = "attention pool" // what a learned token reads from the sequence x
	Take          Type = "take"           // the tokens of x from Sublayer.First on, in the output's shape
	Concat        Type = "concatenate"    // the channels of its inputs
)

// The activations of an MLP.
const (
	GELU      Activation = "GELU"
	GELUTanh  Activation = "GELU (tanh)"
	QuickGELU Activation = "QuickGELU" // v sigmoid(1.702 v)
	SiLU      Activation = "SiLU"
)

// Affine is a weight with its bias, which may be nil.
type Affine struct{ Weight, Bias *Param }

// Sublayer has the tensors and settings of a transformer's operation; those that its type does not use are zero.
type Sublayer struct {
	Norm                   Affine
	Query, Key, Value, Out Affine
	Up, Gate, Down         Affine
	Gain                   *Param // layer scale
	Class, Registers       *Param // learned tokens; the class token of an AttentionPool is its query
	Positions              *Param // of the first tokens that have one, and then of a square of patches

	Epsilon    float32
	Heads      int
	Causal     bool
	Rotary     Rotary
	Grid       int        // side of the square in Positions
	Resampling Resampling // from there to the image's patches
	First      int
}

func (s *Sublayer) places() []**Param {
	list := []**Param{&s.Gain, &s.Class, &s.Registers, &s.Positions}
	for _, a := range []*Affine{&s.Norm, &s.Query, &s.Key, &s.Value, &s.Out, &s.Up, &s.Gate, &s.Down} {
		list = append(list, &a.Weight, &a.Bias)
	}
	return slices.DeleteFunc(list, func(p **Param) bool { return *p == nil })
}

// Len is the number of elements of its tensors. A nil Sublayer has none.
func (s *Sublayer) Len() (n int) {
	if s != nil {
		for _, p := range s.places() {
			n += (*p).Len
		}
	}
	return n
}

// multiplyAdds counts those of the products that make some tokens from others.
func (s *Sublayer) multiplyAdds(in, out Shape) (n int64) {
	count := func(tokens int, layers ...Affine) {
		for _, l := range layers {
			if l.Weight != nil {
				n += int64(tokens) * int64(l.Weight.Len)
			}
		}
	}
	count(in.W, s.Key, s.Value)
	count(out.W, s.Query, s.Out, s.Up, s.Gate, s.Down)
	if s.Heads > 0 {
		n += 2 * int64(in.W) * int64(out.Len())
	}
	return n
}

// Fixed adds a tensor that is used as its file has it; see Graph.Fixed.
func (b *Builder) Fixed(name string, shape ...int) *Param {
	return add(&b.Graph.Fixed, name, Weight, Init{}, shape...)
}

// Affine adds a fixed weight of some shape, and a bias for its first dimension.
func (b *Builder) Affine(name string, shape ...int) Affine {
	return Affine{b.Fixed(name+".weight", shape...), b.Fixed(name+".bias", shape[0])}
}

// Take adds some tokens of a sequence as a square of a side.
func (b *Builder) Take(x int, name string, first, side int) int {
	return b.Op(Op{Type: Take, Name: name, In: []int{x}, Sub: &Sublayer{First: first}}, Shape{side, side, b.Values[x].C})
}

// Narrow prunes a graph to some values. Where only the class token of the last block is used, that block computes no other.
func (g *Graph) Narrow(wanted ...int) *Graph {
	out := g.Prune(wanted...)
	out.Values = slices.Clone(g.Values)
	uses := out.Uses(wanted)
	for _, o := range out.Ops {
		if o.Type != Take || o.Sub.First > 0 || g.Values[o.Out].W > 1 {
			continue
		}
		var chain []int
		for v := o.In[0]; uses[v] == 1; v = g.Maker(v).In[0] {
			chain = append(chain, v)
			maker := g.Maker(v).Type
			if maker == Attention {
				for _, v := range chain {
					out.Values[v].W = 1
				}
			}
			if maker != LayerNorm && maker != MLP {
				break
			}
		}
	}
	return out
}
