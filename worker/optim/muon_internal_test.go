package optim

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/learn/polar"
)

// TestOrthogonal: the result is that of the plain iteration in float64, and turns x as its polar factor would.
func TestOrthogonal(t *testing.T) {
	for _, size := range [][2]int{{1, 1}, {3, 3}, {16, 96}, {96, 16}, {27, 16}, {80, 480}, {160, 1280}} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			rows, columns := size[0], size[1]
			r := random.New(random.PurposeTest, uint64(rows))
			x, plain := make([]float32, rows*columns), make([]float64, rows*columns)
			for i := range x {
				x[i] = float32(r.Uniform(-1, 1) * 1e-3)
				plain[i] = float64(x[i])
			}
			g := Group{Len: len(x), Decay: true, Columns: columns}
			got := direction(newMuon(Config{}, len(x), []Group{g}), g, x)
			want := plainOrthogonal(plain, rows, columns)
			worst := 0.0
			for i := range want {
				worst = max(worst, math.Abs(float64(got[i])-want[i])*math.Sqrt(float64(max(rows, columns))))
			}
			if !(worst < 1e-3) {
				t.Errorf("an element differs by %v, measured by the size of the largest", worst)
			}
		})
	}
}

// direction finds a matrix's direction as a trainer does.
func direction(d Directed, matrix Group, gradients []float32) []float32 {
	x := polar.Matrix{Values: slices.Clone(gradients[matrix.Offset:][:matrix.Len]), Columns: matrix.Columns}
	d.Lookahead(matrix, x.Values)
	var w polar.Workspace
	factor := make([]float32, x.Side()*x.Side())
	w.Factor(x, factor)
	w.Apply(x, factor)
	return x.Values
}

// plainOrthogonal is the iteration as its authors write it.
func plainOrthogonal(x []float64, rows, columns int) []float64 {
	if rows > columns {
		return transposed(plainOrthogonal(transposed(x, rows, columns), columns, rows), columns, rows)
	}
	norm := 0.0
	for _, v := range x {
		norm += v * v
	}
	for i := range x {
		x[i] /= math.Sqrt(norm)
	}
	for range 5 {
		gram := product(x, transposed(x, rows, columns), rows, columns, rows)
		factor := product(gram, gram, rows, rows, rows)
		for i := range factor {
			factor[i] = -4.7750*gram[i] + 2.0315*factor[i]
			if i%(rows+1) == 0 {
				factor[i] += 3.4445
			}
		}
		x = product(factor, x, rows, rows, columns)
	}
	return x
}

func transposed(x []float64, rows, columns int) []float64 {
	out := make([]float64, len(x))
	for i := range rows {
		for j := range columns {
			out[j*rows+i] = x[i*columns+j]
		}
	}
	return out
}

func product(a, b []float64, m, k, n int) []float64 {
	out := make([]float64, m*n)
	for i := range m {
		for l := range k {
			for j := range n {
				out[i*n+j] += a[i*k+l] * b[l*n+j]
			}
		}
	}
	return out
}

// TestMuon: matrices follow the definition, whatever the number of threads, and all else takes AdamW's step with its share of the rate.
func TestMuon(t *testing.T) {
	const momentum, decay, rate, size = 0.9, 0.1, 0.01, 3 * 240
	groups := []Group{{Len: 240, Decay: true, Columns: 12}, {Offset: 240, Len: 240, Decay: true}, {Offset: 480, Len: 240, Decay: true, Columns: 40}}
	config := Config{Name: Muon, Momentum: momentum, WeightDecay: decay, Beta1: 0.9, Beta2: 0.999, Epsilon: 1e-8, Threads: 2}
	r := random.New(random.PurposeTest, 6)
	params, gradients := make([]float32, size), make([]float32, size)
	want, velocity := make([]float64, size), make([]float64, size)
	for i := range params {
		params[i] = float32(r.Normal())
		want[i] = float64(params[i])
	}
	one, other := append([]float32(nil), params...), append([]float32(nil), params...)
	m, err := New(config, size, groups)
	if err != nil {
		t.Fatal(err)
	}
	config.Threads = 0
	single, err := New(config, size, groups)
	if err != nil {
		t.Fatal(err)
	}
	config.Name = AdamW
	adamw, err := New(config, size, groups)
	if err != nil {
		t.Fatal(err)
	}
	for step := range 5 {
		for i := range gradients {
			gradients[i] = float32(r.Normal())
		}
		m.Step(params, gradients, step, rate)
		single.Step(one, gradients, step, rate)
		adamw.Step(other, gradients, step, rate*vectorRate)
		for _, g := range []Group{groups[0], groups[2]} {
			u := make([]float64, g.Len)
			for i := range u {
				v := &velocity[g.Offset+i]
				*v = momentum**v + float64(gradients[g.Offset+i])
				u[i] = float64(gradients[g.Offset+i]) + momentum**v
			}
			rows := g.Len / g.Columns
			for i, x := range plainOrthogonal(u, rows, g.Columns) {
				w := &want[g.Offset+i]
				*w = *w*(1-rate*decay) - rate*math.Sqrt(float64(max(rows, g.Columns)))*x
			}
		}
	}
	if !slices.Equal(params, one) {
		t.Error("two threads and one give other weights")
	}
	if !slices.Equal(params[240:480], other[240:480]) {
		t.Error("what is no matrix differs from AdamW's")
	}
	for _, g := range []Group{groups[0], groups[2]} {
		for i := g.Offset; i < g.Offset+g.Len; i++ {
			if math.Abs(float64(params[i])-want[i]) > 1e-5 {
				t.Fatalf("element %d is %v, by the definition %v", i, params[i], want[i])
			}
		}
	}
}
