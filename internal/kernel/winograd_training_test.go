package kernel_test

import (
	"fmt"
	"testing"

	"pupil/internal/kernel"
	"pupil/internal/tools/testsweep"
)

// TestWinogradTraining holds that the three products of a convolution's training are those of the definition, with the error of Winograd's algorithm.
func TestWinogradTraining(t *testing.T) {
	each(t, func(t *testing.T) {
		var ws kernel.Workspace
		for i, g := range testsweep.Every(7, winogradShapes()) {
			if !g.WinogradTrains() {
				continue
			}
			t.Run(fmt.Sprintf("%+v", g), func(t *testing.T) {
				a, next := newArena(t), normal(36, uint64(i))
				oh, ow := g.Out()
				x, w, dy := input[float32](a, g.N*g.H*g.W*g.C, next), input[float32](a, 9*g.C*g.K, next), input[float32](a, g.N*oh*ow*g.K, next)
				wantY, wantX, wantW := convReference(g, x, w, dy)
				y, dx, dw := output[float32](a, len(wantY)), output[float32](a, len(wantX)), output[float32](a, len(wantW))
				kernel.WinogradForwardNorm(g, x, nil, w, y, nil, &ws)
				kernel.WinogradBackwardData(g, dy, w, dx, &ws)
				kernel.WinogradBackwardWeightsNorm(g, x, nil, dy, dw, &ws)
				plain := followed{}
				plain.compareRMS(t, y, wantY)
				plain.compareRMS(t, dx, wantX)
				plain.compareRMS(t, dw, wantW)
			})
		}
	})
}
