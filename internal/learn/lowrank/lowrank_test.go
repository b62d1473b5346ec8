package lowrank_test

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/learn/lowrank"
	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

const rows, columns, rank = 70, 45, 4

// layer is a network of one weight matrix and its bias.
func layer(t *testing.T) *lowrank.Compressor {
	t.Helper()
	g := &graph.Graph{Params: []*graph.Param{
		{Shape: []int{columns, rows}, Len: rows * columns},
		{Shape: []int{columns}, Offset: rows * columns, Len: columns, Index: 1},
	}}
	c, err := lowrank.New(g, 0, lowrank.Ranks{Backbone: rank}, 1)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// gradient returns one of the layer whose matrix has a rank.
func gradient(seed uint64, rank int, scale float64) []float32 {
	r := random.New(random.PurposeTest, seed)
	g, row := make([]float32, (rows+1)*columns), make([]float64, columns)
	for range rank {
		for j := range row {
			row[j] = r.Normal()
		}
		for i := range rows + 1 {
			factor := scale * r.Normal()
			for j, x := range row {
				g[i*columns+j] += float32(factor * x)
			}
		}
	}
	return g
}

// step returns what a step makes of a gradient.
func step(c *lowrank.Compressor, g []float32) []float32 {
	var ws kernel.Workspace
	sketch, got := make([]float32, rank*(rows+columns)+columns), make([]float32, len(g))
	for param := range 2 {
		c.Project(param, g, sketch, &ws)
	}
	c.Expand(sketch, got, &ws)
	return got
}

func dot(a, b []float32) (sum float64) {
	for i, x := range a {
		sum += float64(x) * float64(b[i])
	}
	return sum
}

// The result is an orthogonal projection, so it is a direction of descent. The bias is exact.
func TestProjects(t *testing.T) {
	c := layer(t)
	for seed := range uint64(5) {
		g := gradient(seed, columns, 1)
		got := step(c, g)
		if along, length := dot(got, g), dot(got, got); math.Abs(along/length-1) > 1e-3 || length > dot(g, g)/2 {
			t.Errorf("step %d: the squared length is %g of %g, and the product with the gradient %g", seed, length, dot(g, g), along)
		}
		if !slices.Equal(got[rows*columns:], g[rows*columns:]) {
			t.Errorf("step %d: the bias has another gradient", seed)
		}
	}
}

// The bases find a gradient of their rank, also after gradients that span fewer directions or none, at any scale.
func TestFollowsTheGradient(t *testing.T) {
	for _, scale := range []float64{1e-20, 1, 1e20} {
		for before := range rank {
			c := layer(t)
			for range 20 {
				step(c, gradient(1, before, scale))
			}
			g := gradient(2, rank, scale)
			step(c, g)
			step(c, g)
			got := step(c, g)
			if lost := (dot(g, g) - 2*dot(got, g) + dot(got, got)) / dot(g, g); !(lost < 1e-3) {
				t.Errorf("scale %g, after rank %d: %g of the squared length is lost", scale, before, lost)
			}
		}
	}
}

func defaultStudent(t testing.TB) *graph.Graph {
	t.Helper()
	n, err := nn.New(arch.Config{Architecture: "mobilenet_v3_large", Width: 1, Outputs: 81, Projection: 768, Size: 128, Channels: 3})
	if err != nil {
		t.Fatal(err)
	}
	return n.Graph()
}

// The default student sends under a tenth of its backbone's 4.2 million gradients, nothing of the frozen stages, and all of its heads.
func TestDefaultStudent(t *testing.T) {
	g := defaultStudent(t)
	if n, err := lowrank.Length(g, 3, lowrank.Ranks{Backbone: 12}); err != nil || n-81*1280-768*960 > 420_000 {
		t.Errorf("%d values, error %v", n, err)
	}
	c, err := lowrank.New(g, 3, lowrank.Ranks{Backbone: 12}, 1)
	if err != nil {
		t.Fatal(err)
	}
	head := func(o graph.Output) int { return c.Part(g.Maker(g.Value(o)).Weight.Index).Len }
	if c.Part(0).Len != 0 || head(graph.Logits) != 81*1280 || head(graph.Projection) != 768*960 {
		t.Errorf("%d values of the stem, %d of the classifier and %d of the projection", c.Part(0).Len, head(graph.Logits), head(graph.Projection))
	}
	if c, err = lowrank.New(g, 3, lowrank.Ranks{Backbone: 12, Projection: 48}, 1); err != nil {
		t.Fatal(err)
	}
	if head(graph.Logits) != 81*1280 || head(graph.Projection) != 48*(768+960) {
		t.Errorf("with a rank for the projection: %d values of the classifier and %d of the projection", head(graph.Logits), head(graph.Projection))
	}
}

func BenchmarkDefaultStudent(b *testing.B) {
	g := defaultStudent(b)
	c, err := lowrank.New(g, 3, lowrank.Ranks{Backbone: 12}, 1)
	if err != nil {
		b.Fatal(err)
	}
	last := g.Params[len(g.Params)-1]
	gradients := make([]float32, last.Offset+last.Len)
	sketch, r := slices.Clone(gradients), random.New(random.PurposeTest)
	for i := range gradients {
		gradients[i] = float32(r.Normal())
	}
	var ws kernel.Workspace
	b.Run("project", func(b *testing.B) {
		for b.Loop() {
			for param := range g.Params {
				c.Project(param, gradients, sketch, &ws)
			}
		}
	})
	b.Run("expand", func(b *testing.B) {
		for b.Loop() {
			c.Expand(sketch, gradients, &ws)
		}
	})
}
