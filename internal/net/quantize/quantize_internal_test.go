package quantize

import (
	"math"
	"reflect"
	"runtime"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
)

const size = 32

// images are smooth, so that neighbouring inputs are correlated.
func images(seed uint64, n int) (c Config) {
	r := random.New(random.PurposeTest, seed)
	for range n {
		image, phase, pace := make([]byte, size*size*3), r.Uniform(0, 7), r.Uniform(0, 0.5)
		for i := range image {
			image[i] = byte(120 + 100*math.Sin(phase*float64(1+i%3)+pace*float64(i/3%size+i/3/size)) + r.Uniform(0, 20))
		}
		c.Images = append(c.Images, image)
	}
	c.Most = 127
	return c
}

// lowered gives a graph random weights.
func lowered(g *graph.Graph, change func(*graph.State)) *graph.Graph {
	s := g.NewState()
	g.Init(s, 1)
	change(s)
	g.Input.Mean, g.Input.Std = []float64{0.5, 0.5, 0.5}, []float64{0.25, 0.25, 0.25}
	return g.Bind(s).Fold().Lower(graph.Pooled)
}

func outputsOf(t *testing.T, c Config, g *graph.Graph) []float32 {
	t.Helper()
	if g.Roundings != nil {
		g = g.Simulate()
	}
	out, err := c.outputs(g)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func rangesOf(t *testing.T, c Config, g *graph.Graph) Ranges {
	t.Helper()
	r := NewRanges(g)
	if err := c.observe(g, made(g), r.add); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestBalanceKeepsTheFunction(t *testing.T) {
	c := images(1, 2)
	for _, name := range []string{"mobilenet_v3_small", "mobilenet_v2", "resnet18", "resnet20"} {
		built, err := arch.New(arch.Config{Architecture: name, Width: 0.5, Size: size, Channels: 3})
		if err != nil {
			t.Fatal(err)
		}
		g := lowered(built, func(*graph.State) {})
		plan := Balance(g, rangesOf(t, c, g), 0)
		balanced, spans := plan.Graph, plan.Spans
		if d := distance(outputsOf(t, c, balanced), outputsOf(t, c, g)); !(d < 1e-4) {
			t.Errorf("%s: the features are off by %v", name, d)
		}
		for v, channels := range rangesOf(t, c, balanced) {
			if got := union(channels, nil); got[0] < 1.001*spans[v][0] || got[1] > 1.001*spans[v][1] {
				t.Errorf("%s: value %d spans %v, beyond %v", name, v, got, spans[v])
			}
		}
	}
}

// uneven has the fault of pretrained MobileNets: after hard swish, most channels are faint and count much, and one is some times as loud.
func uneven(loud float32) *graph.Graph {
	b := graph.NewBuilder(size, 3)
	x := b.Conv(0, graph.Filter{Name: "expand", Outputs: 8, Size: 3, Stride: 2, Act: graph.HardSwish})
	x = b.Conv(x, graph.Filter{Name: "filter", Outputs: 8, Size: 3, Stride: 1, Depthwise: true})
	b.Pool(b.Conv(x, graph.Filter{Name: "project", Outputs: 256, Size: 3, Stride: 2, Act: graph.ReLU}))
	return lowered(b.Graph, func(s *graph.State) {
		for i := 0; i < b.Ops[0].Weight.Len; i += 8 {
			b.Ops[0].Weight.Of(s.Params)[i] *= loud
		}
		for i := 0; i < b.Ops[1].Weight.Len; i += 8 {
			b.Ops[1].Weight.Of(s.Params)[i] /= loud
		}
	})
}

func quantized(t *testing.T, g *graph.Graph, c Config) *graph.Graph {
	t.Helper()
	q, err := Int8(g, c)
	if err != nil {
		t.Fatal(err)
	}
	return q
}

func TestUnevenChannels(t *testing.T) {
	seen, fresh := images(1, 32), images(2, 8)
	for loud, spared := range map[float32]bool{200: false, 1e6: true} {
		g := uneven(loud)
		r, q, want := rangesOf(t, seen, g), quantized(t, g, seen), outputsOf(t, fresh, g)
		plain := distance(outputsOf(t, fresh, g.Round(func(v int) span { return union(r[v], nil) }, 127)), want)
		if d := distance(outputsOf(t, fresh, q), want); !(d < 0.03) || plain < 5*d || q.Rounded(0) == spared {
			t.Errorf("a channel %v times as loud: off by %.3f, with plain rounding by %.3f; all in int8: %t", loud, d, plain, q.Rounded(0))
		}
	}
}

// A fragile value behind most of the work is spared alone.
func TestFragileValueInTheMiddle(t *testing.T) {
	b := graph.NewBuilder(size, 3)
	x := b.Conv(0, graph.Filter{Name: "costly", Outputs: 16, Size: 5, Stride: 1, Act: graph.ReLU})
	fragile := b.Conv(x, graph.Filter{Name: "fragile", Outputs: 4, Size: 1, Stride: 1})
	b.Pool(b.Conv(fragile, graph.Filter{Name: "last", Outputs: 8, Size: 1, Stride: 1}))
	g := lowered(b.Graph, func(s *graph.State) { // a channel that nothing reads drowns the others
		b.Ops[1].Bias.Of(s.Params)[0] = 1e6
		clear(b.Ops[2].Weight.Of(s.Params)[:8])
	})
	c := images(1, 8)
	q := quantized(t, g, c)
	if d := distance(outputsOf(t, c, q), outputsOf(t, c, g)); !(d < tolerated) || Spared(q) == 0 || Spared(q) > 0.1 {
		t.Errorf("off by %.3f, with %.2f of the work in float32", d, Spared(q))
	}
}

// With few steps, errors that cancel are far smaller than those of the nearest numbers.
func TestCompensation(t *testing.T) {
	const most = 7
	g, seen, fresh := uneven(1), images(1, 32), images(2, 8)
	r, inputs := rangesOf(t, seen, g), newMoments(g)
	if err := seen.observe(g, made(g), inputs.add); err != nil {
		t.Fatal(err)
	}
	q, want := g.Round(func(v int) span { return union(r[v], nil) }, most), outputsOf(t, fresh, g)
	nearest := distance(outputsOf(t, fresh, q), want)
	inputs.compensate(q, most)
	if d := distance(outputsOf(t, fresh, q), want); !(d < nearest/2) {
		t.Errorf("off by %.3f, and with the nearest numbers by %.3f", d, nearest)
	}
	for _, o := range q.Ops {
		if o.Weight != nil && (slices.Max(o.Weight.Multiples()) > most || slices.Min(o.Weight.Multiples()) < -most) {
			t.Errorf("%s has more than %d steps", o.Name, most)
		}
	}
}

func TestSameWithAnyThreads(t *testing.T) {
	g, c := uneven(200), images(1, 4)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	one := quantized(t, g, c)
	if runtime.GOMAXPROCS(4); !reflect.DeepEqual(one, quantized(t, g, c)) {
		t.Error("four threads give another graph than one")
	}
}

// A single black image has no variance at all.
func TestBlankImage(t *testing.T) {
	g, c := uneven(1), Config{Images: [][]byte{make([]byte, size*size*3)}, Most: 64}
	if d := distance(outputsOf(t, c, quantized(t, g, c)), outputsOf(t, c, g)); !(d < tolerated) {
		t.Errorf("off by %v", d)
	}
}
