package shrink

import (
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/kernel"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

func normal(rows, cols int, seed uint64) matrix {
	m, r := newMatrix(rows, cols), random.New(random.PurposeTest, seed)
	for i := range m.data {
		m.data[i] = float32(r.Normal())
	}
	return m
}

// distance is relative to the length of want.
func distance(got, want []float32) float64 {
	off := scaled(want, -1)
	kernel.Add(off, got, off)
	return math.Sqrt(kernel.SumSquares(off) / kernel.SumSquares(want))
}

func TestSolveFindsExactWeights(t *testing.T) {
	a := algebra{new(kernel.Workspace)}
	for _, n := range []int{1, 48, 49, 203} {
		x, want := normal(400, n, 1), normal(n, 3, 2)
		if got := a.solve(a.inverseRoot(a.upperGram(x), 1e-7), a.product(x.t(), a.product(x, want))); !(distance(got.data, want.data) < 1e-4) {
			t.Errorf("%d inputs: the weights are off by %v", n, distance(got.data, want.data))
		}
	}
}

func TestRegressionLearnsSignalButNotNoise(t *testing.T) {
	a := algebra{new(kernel.Workspace)}
	const rows, inputs, outputs = 3000, stripInputs + 1, 4
	x, want, noise := normal(rows, inputs, 1), normal(inputs, outputs, 2), normal(rows, outputs, 3)
	off := func(weights, y matrix) float64 {
		r := regression{algebra: a, x: x.clone(), y: y, targets: a.product(x, want).data, held: rows / 8}
		if err := r.improve(t.Context(), weights, make([]float32, outputs)); err != nil {
			t.Fatal(err)
		}
		return distance(weights.data, want.data)
	}
	if got := off(newMatrix(inputs, outputs), newMatrix(rows, outputs)); !(got < 0.35) {
		t.Errorf("weights that began at 0 are off by %v", got)
	}
	if got := off(want.clone(), asMatrix(scaled(noise.data, 30), outputs)); !(got < 0.1) {
		t.Errorf("noise has moved the right weights by %v", got)
	}
}

func TestWindowsAgainstConvolution(t *testing.T) {
	a := algebra{new(kernel.Workspace)}
	for _, w := range []graph.Window{{Size: 3, Stride: 1, Pad: 1}, {Size: 3, Stride: 2, PadEnd: 1}, {Size: 1, Columns: 5, Stride: 1}} {
		g, o := &graph.Graph{Values: []graph.Shape{{H: 6, W: 8, C: 5}, {C: 4}}}, &graph.Op{Type: graph.Conv, In: []int{0}, Out: 1, Window: w}
		c, out := backend.Geometry(g, o, 1), &g.Values[1]
		out.H, out.W = c.Out()
		x, weights, want := normal(c.H*c.W, c.C, 1), normal(c.R*c.S*c.C, c.K, 2), make([]float32, out.Len())
		kernel.ConvForward(c, x.data, weights.data, want, a.ws)
		windows := newMatrix(out.H*out.W, weights.rows)
		for pixel := range windows.rows {
			window(g, o, x.data, pixel, windows.row(pixel))
		}
		if off := distance(a.product(windows, weights).data, want); off > 1e-5 {
			t.Errorf("%+v: off by %v", w, off)
		}
	}
}

func TestWidths(t *testing.T) {
	for _, c := range []struct {
		unit int
		want []int
	}{{1, []int{3}}, {1, []int{16, 8}}, {1, []int{24, 16, 8}}, {1, []int{72, 64, 48, 32, 16}}, {8, []int{56, 48, 32, 16}}, {24, []int{72, 48, 24}}} {
		if got := widths(c.want[0], c.unit); !slices.Equal(got, c.want) {
			t.Errorf("groups of %d: got %v, want %v", c.unit, got, c.want)
		}
	}
}
