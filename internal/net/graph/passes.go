package graph

import (
	"fmt"
	"math"
	"slices"
)

// with is the graph with other operations.
func (g *Graph) with(ops []Op) *Graph {
	out := *g
	out.Ops = ops
	return &out
}

// each is the graph with each operation changed by f.
func (g *Graph) each(f func(o *Op)) *Graph {
	out := g.with(slices.Clone(g.Ops))
	for i := range out.Ops {
		f(&out.Ops[i])
	}
	return out
}

// holding is the tensor with other values.
func (p *Param) holding(data []float32) *Param {
	out := *p
	out.Data = data
	return &out
}

// Prune keeps the operations that lead to some values.
func (g *Graph) Prune(to ...int) *Graph {
	wanted := map[int]bool{}
	for _, v := range to {
		wanted[v] = true
	}
	var ops []Op
	for _, o := range slices.Backward(g.Ops) {
		if wanted[o.Out] {
			ops = append(ops, o)
			for _, v := range o.In {
				wanted[v] = true
			}
		}
	}
	slices.Reverse(ops)
	return g.with(ops)
}

// Uses counts for each value the operations that read it, and one more if it is wanted.
func (g *Graph) Uses(wanted []int) []int {
	uses := make([]int, len(g.Values))
	for _, v := range wanted {
		uses[v]++
	}
	for _, o := range g.Ops {
		for _, v := range o.In {
			uses[v]++
		}
	}
	return uses
}

// Fits returns an error if a state is that of another network.
func (g *Graph) Fits(s *State) error {
	if len(s.Params) != Len(g.Params) || len(s.Buffers) != Len(g.Buffers) {
		return fmt.Errorf("the state has %d parameters and %d buffers; the network has %d and %d", len(s.Params), len(s.Buffers), Len(g.Params), Len(g.Buffers))
	}
	if !slices.EqualFunc(s.Fixed, g.Fixed, func(v []float32, p *Param) bool { return len(v) == p.Len }) {
		return fmt.Errorf("the state lacks the weights of %s, which must be imported", g.Title())
	}
	return nil
}

// Bind gives the operations' tensors their values, which stay the memory of a state that Fits.
func (g *Graph) Bind(s *State) *Graph {
	bind := func(flat []float32, params ...**Param) {
		for _, p := range params {
			if *p != nil {
				*p = (*p).holding((*p).Of(flat))
			}
		}
	}
	return g.each(func(o *Op) {
		bind(s.Params, &o.Weight, &o.Bias)
		if o.Norm != nil {
			o.Norm = new(*o.Norm)
			bind(s.Params, &o.Norm.Scale, &o.Norm.Shift)
			bind(s.Buffers, &o.Norm.Mean, &o.Norm.Variance)
		}
		if o.Sub != nil {
			o.Sub = new(*o.Sub)
			for _, p := range o.Sub.places() {
				*p = (*p).holding(s.Fixed[(*p).Index])
			}
		}
	})
}

// Fold makes the batch norms of a bound graph part of their convolutions: W' = W factor and bias = shift - mean factor, with factor = scale /
// sqrt(variance + epsilon). It computes in float64 and rounds once.
func (g *Graph) Fold() *Graph {
	return g.each(func(o *Op) {
		n := o.Norm
		if n == nil {
			return
		}
		weights, bias, factors := make([]float32, 0, o.Weight.Len), make([]float32, n.Shift.Len), make([]float64, n.Shift.Len)
		for k := range bias {
			factors[k] = float64(n.Scale.Data[k]) / math.Sqrt(float64(n.Variance.Data[k])+float64(n.Epsilon))
			bias[k] = float32(float64(n.Shift.Data[k]) - float64(float64(n.Mean.Data[k])*factors[k]))
		}
		for row := range slices.Chunk(o.Weight.Data, len(bias)) {
			for k, v := range row {
				weights = append(weights, float32(float64(v)*factors[k]))
			}
		}
		o.Weight, o.Bias, o.Norm = o.Weight.holding(weights), Constant(o.Name+".bias", bias, len(bias)), nil
	})
}

// Constant is a tensor that a pass adds.
func Constant(name string, data []float32, shape ...int) *Param {
	return &Param{Name: name, Shape: shape, Len: len(data), Data: data}
}

// Fuse prunes a graph to some values, and lets convolutions do the additions that follow them: of two summands the one that is made last adds the
// other, if nobody else wants what it gives.
func (g *Graph) Fuse(wanted ...int) *Graph {
	g = g.Prune(wanted...)
	ops, maker, uses := g.Ops, make([]int, len(g.Values)), g.Uses(wanted)
	for i, o := range ops {
		maker[o.Out] = i
	}
	for i, o := range ops {
		if o.Type != Add {
			continue
		}
		x, y := o.In[0], o.In[1]
		if maker[x] < maker[y] {
			x, y = y, x
		}
		if last := &ops[maker[x]]; last.Out == x && last.Type == Conv && len(last.In) == 1 && last.Act == "" && uses[x] == 1 {
			last.In, last.Out, last.Act = []int{last.In[0], y}, o.Out, o.Act
			maker[o.Out], ops[i].Type = maker[x], ""
		}
	}
	return g.with(slices.DeleteFunc(ops, func(o Op) bool { return o.Type == "" }))
}

// Format is the numbers that inference multiplies in a convolution, if its shape allows them. Inputs are rounded with a scale for each image.
type Format uint8

// The formats; see kernel.Format.
const (
	Float32 Format = iota
	Int8Nearest
	Int8
	Int16
)

// Roughen gives int8 to the convolutions and linear layers that have many weights. The others stay in Float32: rounding their inputs would take as long
// as it saves, and all later layers would amplify their errors.
func (g *Graph) Roughen() *Graph {
	const many = 1 << 13
	return g.each(func(o *Op) {
		switch {
		case o.Type != Conv && o.Type != Linear || o.Weight.Len < many:
		case o.Size > 1:
			o.Format = Int8
		default:
			o.Format = Int8Nearest
		}
	})
}

// Quantize gives convolutions of 1 x 1 the format Int16, and larger ones Int8. Larger ones of the first stage stay in Float32, since all later layers
// amplify their errors. With coarse all have Int8Nearest. Of a transformer the blocks get Int8.
func (g *Graph) Quantize(coarse bool) *Graph {
	stem := max(0, slices.IndexFunc(g.Ops, func(o Op) bool { return o.Type == Conv && o.Size > 1 }))
	return g.each(func(o *Op) {
		switch {
		case o.Type == Attention || o.Type == MLP:
			o.Format = Int8
		case o.Type != Conv || g.Fixed != nil:
		case coarse:
			o.Format = Int8Nearest
		case o.Size == 1:
			o.Format = Int16
		case g.Values[o.Out].C > g.Values[g.Ops[stem].Out].C:
			o.Format = Int8
		}
	})
}
