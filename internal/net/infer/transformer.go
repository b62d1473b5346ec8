package infer

import (
	"math"
	"runtime"
	"slices"

	"golang.org/x/sync/errgroup"

	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

// prepared is what is computed once for an operation of a transformer.
type prepared struct {
	attention *transformer.AttentionLayer
	mlp       *transformer.MLPLayer
	table     []float32 // the embedding of Tokens, the probes of an AttentionPool
}

// prepareAll uses all cores, since quantizing takes its time.
func (f *Frozen) prepareAll() map[*graph.Sublayer]prepared {
	list := make([]prepared, len(f.net.Ops))
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for i, o := range f.net.Ops {
		if o.Sub != nil {
			group.Go(func() error {
				list[i] = f.prepare(o)
				return nil
			})
		}
	}
	_ = group.Wait() // none fails
	layers := map[*graph.Sublayer]prepared{}
	for i, o := range f.net.Ops {
		layers[o.Sub] = list[i]
	}
	return layers
}

var mlpActivations = map[graph.Activation]transformer.Activation{
	graph.GELU: transformer.GELU, graph.GELUTanh: transformer.GELUTanh, graph.QuickGELU: transformer.QuickGELU, graph.SiLU: transformer.SiLU,
}

func (f *Frozen) prepare(o graph.Op) (p prepared) {
	s, precision := o.Sub, transformer.Int8
	switch {
	case o.Format == graph.Float32 || o.Type == graph.MLP && f.net.Values[o.Out].W == 1: // for one token it would gain nothing
		precision = transformer.Float32
	case f.config.Coarse:
		precision = transformer.CoarseInt8
	}
	switch o.Type {
	case graph.Tokens:
		p.table = f.net.Embedding(o)
	case graph.AttentionPool:
		p.table = probes(s)
	case graph.Attention:
		a := transformer.Attention{
			Norm: norm(s), Query: linear(s.Query), Key: linear(s.Key), Value: linear(s.Value), Out: linear(s.Out),
			Gain: data(s.Gain), Heads: s.Heads, Causal: s.Causal, Exact: f.leadingTokens(),
		}
		a.Cos, a.Sin = s.Rotary.Angles(a.Query.Out / s.Heads)
		p.attention = a.Prepare(precision)
	case graph.MLP:
		m := transformer.MLP{Norm: norm(s), Up: linear(s.Up), Gate: linear(s.Gate), Down: linear(s.Down), Act: mlpActivations[o.Act], Gain: data(s.Gain)}
		m.Exact = f.leadingTokens()
		p.mlp = m.Prepare(precision)
	}
	return p
}

// leadingTokens counts the class token and the registers.
func (f *Frozen) leadingTokens() int {
	for _, o := range f.net.Ops {
		if o.Type == graph.Tokens {
			patches := f.net.Values[o.In[0]]
			return f.net.Values[o.Out].W - patches.H*patches.W
		}
	}
	return 0
}

func data(p *graph.Param) []float32 {
	if p == nil {
		return nil
	}
	return p.Data
}

func norm(s *graph.Sublayer) transformer.Norm {
	return transformer.Norm{Scale: s.Norm.Weight.Data, Shift: s.Norm.Bias.Data, Epsilon: s.Epsilon}
}

func linear(a graph.Affine) transformer.Linear {
	if a.Weight == nil {
		return transformer.Linear{}
	}
	return transformer.Linear{Out: a.Weight.Shape[0], In: a.Weight.Shape[1], Weight: a.Weight.Data, Bias: data(a.Bias)}
}

func attention(p *program, o *graph.Op, y *backend.Memory) run {
	layer, tokens, queries := p.layers[o.Sub].attention, p.net.Values[o.In[0]].W, p.net.Values[o.Out].W
	return func(in [][]float32) error {
		layer.Forward(p.batch, tokens, queries, in[0], y.Data, p.scratch)
		return nil
	}
}

func mlp(p *program, o *graph.Op, y *backend.Memory) run {
	layer, tokens := p.layers[o.Sub].mlp, p.net.Values[o.Out].W
	return func(in [][]float32) error {
		layer.ForwardImages(p.batch, tokens, in[0], y.Data, p.scratch)
		return nil
	}
}

func layerNorm(p *program, o *graph.Op, y *backend.Memory) run {
	n, s := norm(o.Sub), p.net.Values[o.Out]
	return backend.OverRows(p.ws, p.batch*s.H*s.W, s.C, func(in [][]float32, from, to int) {
		n.Forward(to-from, in[0][from*s.C:to*s.C], y.Data[from*s.C:to*s.C])
	})
}

// eachImage builds an operation from what it does with one image's first input, last input and output.
func eachImage(p *program, o *graph.Op, y *backend.Memory, f func(x, other, y []float32)) run {
	first, last, out := p.net.Values[o.In[0]].Len(), p.net.Values[o.In[len(o.In)-1]].Len(), p.net.Values[o.Out].Len()
	return func(in [][]float32) error {
		for i := range p.batch {
			f(in[0][i*first:][:first], in[len(in)-1][i*last:][:last], y.Data[i*out:][:out])
		}
		return nil
	}
}

func tokens(p *program, o *graph.Op, y *backend.Memory) run {
	table := p.layers[o.Sub].table
	return eachImage(p, o, y, func(patches, _, y []float32) {
		leading := copy(y[:len(y)-len(patches)], table)
		kernel.Add(patches, table[leading:], y[leading:])
	})
}

func take(p *program, o *graph.Op, y *backend.Memory) run {
	skip := o.Sub.First * p.net.Values[o.Out].C
	return eachImage(p, o, y, func(x, _, y []float32) { copy(y, x[skip:]) })
}

// probes are the query of an AttentionPool taken back through the keys' weights, [heads, width]: their products with a token are its scores.
// The keys' bias adds the same to all scores, so it is left out.
func probes(s *graph.Sublayer) []float32 {
	var ws kernel.Workspace
	width := s.Class.Len
	head, query, out := width/s.Heads, slices.Clone(s.Query.Bias.Data), make([]float32, s.Heads*width)
	kernel.Gemm(false, true, 1, width, width, s.Class.Data, width, s.Query.Weight.Data, width, true, query, width, &ws)
	for i := range query {
		query[i] /= float32(math.Sqrt(float64(head)))
	}
	for h := range s.Heads {
		kernel.Gemm(false, false, 1, width, head, query[h*head:], head, s.Key.Weight.Data[h*head*width:], width, false, out[h*width:], width, &ws)
	}
	return out
}

// attentionPool mixes the tokens first and takes values of the mixtures, which is the same as mixing the tokens' values, and far less work.
func attentionPool(p *program, o *graph.Op, y *backend.Memory) run {
	s, in, probes := o.Sub, p.net.Values[o.In[0]], p.layers[o.Sub].table
	count, width, head := in.W, in.C, in.C/s.Heads
	scores, mixed, exps := make([]float32, s.Heads*count), make([]float32, s.Heads*width), make([]float64, count)
	return eachImage(p, o, y, func(x, _, y []float32) {
		kernel.Gemm(false, true, s.Heads, count, width, probes, width, x, width, false, scores, count, p.ws)
		for row := range slices.Chunk(scores, count) {
			softmax(row, exps)
		}
		kernel.Gemm(false, false, s.Heads, width, count, scores, count, x, width, false, mixed, width, p.ws)
		copy(y, s.Value.Bias.Data)
		for h := range s.Heads {
			kernel.Gemm(false, true, 1, head, width, mixed[h*width:], width, s.Value.Weight.Data[h*head*width:], width, true, y[h*head:], head, p.ws)
		}
	})
}

func softmax(row []float32, exps []float64) {
	most, sum := slices.Max(row), 0.0
	for i, v := range row {
		if exps[i] = float64(v - most); math.IsNaN(exps[i]) {
			return // the scores overflowed, which the output will show
		}
	}
	kernel.Exps(exps, exps)
	for _, v := range exps {
		sum += v
	}
	for i, v := range exps {
		row[i] = float32(v / sum)
	}
}
