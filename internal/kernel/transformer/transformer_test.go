package transformer_test

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/kernel/transformer"
	"pupil/internal/tools/testbits"
)

// source makes random layers.
type source struct{ *random.Stream }

func newSource(seed int) source { return source{random.New(random.PurposeTest, uint64(seed))} }

func (s source) values(n int, mean, deviation float64) []float32 {
	v := make([]float32, n)
	for i := range v {
		v[i] = float32(mean + float64(deviation*math.Sqrt(3)*s.Uniform(-1, 1)))
	}
	return v
}

// maybe returns values, or at times nil.
func (s source) maybe(n int, mean, deviation float64) []float32 {
	if s.IntN(3) == 0 {
		return nil
	}
	return s.values(n, mean, deviation)
}

func (s source) linear(in, out int) transformer.Linear {
	return transformer.Linear{In: in, Out: out, Weight: s.values(in*out, 0, 1/math.Sqrt(float64(in))), Bias: s.maybe(out, 0, 0.3)}
}

func (s source) norm(width int) transformer.Norm {
	return transformer.Norm{Scale: s.values(width, 1, 0.3), Shift: s.values(width, 0, 0.3), Epsilon: 1e-3}
}

func (s source) mlp(width, hidden int, act transformer.Activation, gated bool) transformer.MLP {
	m := transformer.MLP{Norm: s.norm(width), Up: s.linear(width, hidden), Down: s.linear(hidden, width), Act: act, Gain: s.maybe(width, 1, 0.3)}
	if gated {
		m.Gate = s.linear(width, hidden)
	}
	return m
}

func (s source) attention(width, heads, head int) transformer.Attention {
	inner := heads * head
	return transformer.Attention{
		Norm: s.norm(width), Query: s.linear(width, inner), Key: s.linear(width, inner), Value: s.linear(width, inner), Out: s.linear(inner, width),
		Gain: s.maybe(width, 1, 0.3), Heads: heads,
	}
}

// eachKernel runs f with each implementation that the CPU has, and checks that those of one class return the same bits.
func eachKernel(t *testing.T, f func(t *testing.T) []float32) {
	t.Helper()
	before := kernel.Name()
	defer func() {
		if err := kernel.Select(before); err != nil {
			t.Error(err)
		}
	}()
	results := map[string][]float32{}
	for _, name := range []string{"generic", "avx2", "avx512"} {
		if kernel.Select(name) != nil {
			continue
		}
		t.Run(name, func(t *testing.T) {
			y := f(t)
			if other, ok := results[kernel.Class()]; ok {
				sameBits(t, "another kernel of the class", y, other)
			}
			results[kernel.Class()] = y
			bits := sha256.New()
			testbits.Hash(bits, y)
			testbits.Compare(t, t.Name(), bits.Sum(nil))
		})
	}
}

func sameBits(t *testing.T, what string, got, want []float32) {
	t.Helper()
	if !slices.EqualFunc(got, want, func(a, b float32) bool { return math.Float32bits(a) == math.Float32bits(b) }) {
		t.Errorf("%s gives other bits", what)
	}
}

// near checks the error of each token, relative to what the layer added to x.
func near(t *testing.T, width int, x, got []float32, want []float64, tolerance float64) {
	t.Helper()
	for at := 0; at < len(want); at += width {
		var off, size float64
		for i := at; i < at+width; i++ {
			off, size = math.Hypot(off, float64(got[i])-want[i]), math.Hypot(size, want[i]-float64(x[i]))
		}
		if !(off <= tolerance*size) {
			t.Fatalf("token %d is off by %.2g of its change, want at most %.2g", at/width, off/size, tolerance)
		}
	}
}

// threads returns a workspace that three goroutines share.
func threads(t *testing.T) *transformer.Workspace {
	ws := new(kernel.Workspace)
	ws.Share(make(chan struct{}, 2))
	t.Cleanup(ws.Join)
	return &transformer.Workspace{Threads: ws}
}

// precisions runs f in every precision, with the error that each may have.
func precisions(t *testing.T, name string, f func(t *testing.T, p transformer.Precision, tolerance float64) []float32) {
	for p, tolerance := range map[transformer.Precision]float64{transformer.Float32: 5e-6, transformer.Int8: 0.04, transformer.CoarseInt8: 0.06} {
		t.Run(fmt.Sprintf("%s/precision=%d", name, p), func(t *testing.T) {
			eachKernel(t, func(t *testing.T) []float32 { return f(t, p, tolerance) })
		})
	}
}

func TestMLP(t *testing.T) {
	var ws transformer.Workspace // what earlier cases leave in it must not matter
	for i, c := range []struct {
		rows, width, hidden int
		act                 transformer.Activation
		gated               bool
	}{
		{1, 7, 5, transformer.GELU, false},
		{211, 64, 288, transformer.GELU, false},
		{61, 45, 531, transformer.GELUTanh, false},
		{35, 128, 816, transformer.SiLU, true},
		{80, 20, 33, transformer.QuickGELU, false},
	} {
		s := newSource(i)
		m, x := s.mlp(c.width, c.hidden, c.act, c.gated), s.values(c.rows*c.width, 0.5, 1)
		want := referenceMLP(m, x)
		precisions(t, fmt.Sprint(c), func(t *testing.T, p transformer.Precision, tolerance float64) []float32 {
			layer, y := m.Prepare(p), make([]float32, len(x))
			layer.Forward(c.rows, x, y, &ws)
			near(t, c.width, x, y, want, tolerance)

			skipped := c.rows / 7
			some := slices.Clone(x[skipped*c.width:])
			layer.Forward(c.rows-skipped, some, some, threads(t))
			sameBits(t, "a smaller batch, in place and on three threads,", some, y[skipped*c.width:])
			return y
		})
	}
}

func TestAttention(t *testing.T) {
	var ws transformer.Workspace
	for i, c := range []struct {
		images, tokens, width, heads, head, rotary int
		causal                                     bool
	}{
		{1, 1, 6, 2, 3, 0, false},
		{3, 50, 64, 4, 16, 0, false},
		{2, 21, 45, 1, 72, 16, false},
		{3, 77, 32, 2, 16, 0, true},
		{2, 37, 128, 2, 64, 37, true},
		{130, 17, 32, 4, 8, 0, false}, // more than one group
		{1, 700, 16, 1, 8, 0, false},
	} {
		s := newSource(i)
		a, x := s.attention(c.width, c.heads, c.head), s.values(c.images*c.tokens*c.width, 0.5, 1)
		a.Causal, a.Cos, a.Sin = c.causal, s.values(c.rotary*c.head, 0, 0.7), s.values(c.rotary*c.head, 0, 0.7)
		want, image := referenceAttention(a, c.tokens, x), c.tokens*c.width
		precisions(t, fmt.Sprint(c), func(t *testing.T, p transformer.Precision, tolerance float64) []float32 {
			layer, y := a.Prepare(p), make([]float32, len(x))
			layer.Forward(c.images, c.tokens, c.tokens, x, y, &ws)
			near(t, c.width, x, y, want, tolerance)

			skipped := min(c.images-1, 1)
			some := slices.Clone(x[skipped*image:])
			layer.Forward(c.images-skipped, c.tokens, c.tokens, some, some, threads(t))
			sameBits(t, "a smaller batch, in place and on three threads,", some, y[skipped*image:])
			for _, queries := range []int{1, min(19, c.tokens)} {
				size := queries * c.width
				first := make([]float32, c.images*size)
				layer.Forward(c.images, c.tokens, queries, x, first, &ws)
				for i := range c.images {
					sameBits(t, fmt.Sprint("computing ", queries, " queries"), first[i*size:][:size], y[i*image:][:size])
				}
			}
			return y
		})
	}
}

// The exact tokens of a quantized layer have the bits of float32 in an MLP. In attention they also read the other tokens, unless it is causal.
func TestExactTokens(t *testing.T) {
	const images, tokens, exact, width = 5, 21, 5, 64
	s := newSource(0)
	a, m, x := s.attention(width, 2, 32), s.mlp(width, 96, transformer.GELU, false), s.values(images*tokens*width, 0, 1)
	a.Causal, a.Exact, m.Exact = true, exact, exact
	wantAttention, wantMLP := referenceAttention(a, tokens, x), referenceMLP(m, x)
	eachKernel(t, func(t *testing.T) []float32 {
		var ws transformer.Workspace
		both := func(p transformer.Precision) []float32 {
			y := slices.Concat(x, x)
			a.Prepare(p).Forward(images, tokens, tokens, y, y, &ws)
			m.Prepare(p).ForwardImages(images, tokens, y[len(x):], y[len(x):], &ws)
			return y
		}
		got, float := both(transformer.Int8), both(transformer.Float32)
		near(t, width, x, got, wantAttention, 0.04)
		near(t, width, x, got[len(x):], wantMLP, 0.04)
		for at := 0; at < len(got); at += width {
			token := at / width % tokens
			if same := slices.Equal(got[at:][:width], float[at:][:width]); same != (token < exact || kernel.Class() == "generic") {
				t.Errorf("token %d has the bits of float32: %t", token, same)
			}
		}
		for _, queries := range []int{1, exact + 1} {
			size := queries * width
			first := make([]float32, images*size)
			a.Prepare(transformer.Int8).Forward(images, tokens, queries, x, first, &ws)
			for i := range images {
				sameBits(t, fmt.Sprint("computing ", queries, " queries"), first[i*size:][:size], got[i*tokens*width:][:size])
			}
			m.Prepare(transformer.Int8).ForwardImages(1, queries, x, first, &ws)
			sameBits(t, fmt.Sprint("an MLP of ", queries, " tokens"), first[:size], got[len(x):][:size])
		}
		return got
	})
}

func TestWarmPassesDoNotAllocate(t *testing.T) {
	const images, tokens, width = 2, 9, 16
	s := newSource(0)
	a, m, x := s.attention(width, 2, 8), s.mlp(width, 32, transformer.SiLU, true), s.values(images*tokens*width, 0, 1)
	a.Exact, m.Exact = 1, 1
	precisions(t, "block", func(t *testing.T, p transformer.Precision, _ float64) []float32 {
		attention, mlp, y := a.Prepare(p), m.Prepare(p), make([]float32, len(x))
		ws := &transformer.Workspace{Threads: new(kernel.Workspace)}
		n := testing.AllocsPerRun(20, func() {
			attention.Forward(images, tokens, 3, x, y, ws)
			mlp.ForwardImages(images, tokens, x, y, ws)
		})
		if n > 0 {
			t.Errorf("a pass allocates %v times", n)
		}
		return y
	})
}

// An image that is not finite shows in its own result, and spoils no other.
func TestNaNStaysInItsImage(t *testing.T) {
	const tokens, width = 9, 64
	s := newSource(0)
	a, m, x := s.attention(width, 2, 32), s.mlp(width, 64, transformer.GELU, false), s.values(3*tokens*width, 0, 1)
	precisions(t, "block", func(t *testing.T, p transformer.Precision, _ float64) []float32 {
		block := func(y []float32) {
			var ws transformer.Workspace
			a.Prepare(p).Forward(3, tokens, tokens, y, y, &ws)
			m.Prepare(p).Forward(3*tokens, y, y, &ws)
		}
		clean, spoiled := slices.Clone(x), slices.Clone(x)
		spoiled[(tokens+4)*width] = float32(math.Inf(1))
		block(clean)
		block(spoiled)
		for i, v := range spoiled {
			if inside := i/(tokens*width) == 1; inside && !math.IsNaN(float64(v)) || !inside && v != clean[i] {
				t.Fatalf("token %d has %v, and %v in a clean batch", i/width, v, clean[i])
			}
		}
		return clean
	})
}

// With a norm that only shifts and identity matrices, an MLP adds the activation of its shift.
func TestActivations(t *testing.T) {
	const width = 203
	identity := transformer.Linear{In: width, Out: width, Weight: make([]float32, width*width)}
	at := []float32{-1e15, -1e4, -100, -20, 20, 100, 1e4, 1e15}
	for i := range width {
		identity.Weight[i*width+i] = 1
		at = append(at, float32(i-97)/11)
	}
	for act := range transformer.SiLU + 1 {
		eachKernel(t, func(t *testing.T) []float32 {
			y := make([]float32, width)
			m := transformer.MLP{Norm: transformer.Norm{Scale: make([]float32, width), Shift: at[:width], Epsilon: 1}, Up: identity, Down: identity, Act: act}
			m.Prepare(transformer.Float32).Forward(1, y, y, new(transformer.Workspace))
			for i, got := range y {
				x := float64(at[i])
				if want := activated(act, x); !(math.Abs(float64(got)-want) <= 2e-7*max(1, math.Abs(x))) {
					t.Errorf("activation %d of %v is %v, want %v", act, x, got, want)
				}
			}
			return y
		})
	}
}

func TestNorm(t *testing.T) {
	const rows, width = 3, 37
	s := newSource(0)
	n, x := s.norm(width), s.values(rows*width, 3, 2)
	var want []float64
	for x := range slices.Chunk(x, width) {
		want = append(want, normed(n, x)...)
	}
	n.Forward(rows, x, x)
	near(t, width, make([]float32, len(x)), x, want, 1e-6)
}

func TestWrongShapesPanic(t *testing.T) {
	s, ws, v := newSource(0), new(transformer.Workspace), make([]float32, 16)
	a, m := s.attention(8, 2, 4), s.mlp(8, 12, transformer.GELU, false)
	uneven, short := a, m
	uneven.Heads, short.Down.Weight = 3, m.Down.Weight[1:]
	for name, f := range map[string]func(){
		"uneven heads":     func() { uneven.Prepare(transformer.Float32) },
		"short weights":    func() { short.Prepare(transformer.Float32) },
		"short x":          func() { m.Prepare(transformer.Float32).Forward(2, v[:15], v, ws) },
		"short y":          func() { a.Prepare(transformer.Float32).Forward(1, 2, 2, v, v[:15], ws) },
		"too many queries": func() { a.Prepare(transformer.Float32).Forward(1, 1, 2, v, v, ws) },
	} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil || slices.Max(v) != 0 {
					t.Error("no panic before anything was written")
				}
			}()
			f()
		})
	}
}
