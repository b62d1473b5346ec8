package backend_test

import (
	"testing"

	"pupil/internal/base/random"
	"pupil/internal/net/backend"
	"pupil/internal/net/graph"
)

func TestRounder(t *testing.T) {
	grid, r := []graph.Rounding{{Scale: 0.02, Zero: -128}, {Scale: 3e-7, Zero: 5}, {Scale: 40, Zero: 127}}, random.New(random.PurposeTest, 1)
	const n = 3 * 400 // two blocks and a part
	var x, y, dy, dx, wantY, wantDX [n]float32
	for i := range x {
		c, level := grid[i%3], float32(r.IntN(400)-200)+float32(r.Uniform(-0.49, 0.49))
		x[i], dy[i] = c.Scale*(level-float32(c.Zero)), float32(r.Normal())
		if c.Apply(wantY[i:], x[i:i+1]); level > -128 && level < 127 {
			wantDX[i] = dy[i]
		}
	}
	rounder := backend.NewRounder(grid)
	rounder.Forward(x[:], y[:])
	rounder.Backward(x[:], dy[:], dx[:])
	for i := range x {
		if y[i] != wantY[i] || dx[i] != wantDX[i] {
			t.Fatalf("%v in %v gives %v with the gradient %v; want %v and %v", x[i], grid[i%3], y[i], dx[i], wantY[i], wantDX[i])
		}
	}
}
