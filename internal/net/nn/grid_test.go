package nn_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
	"pupil/internal/net/train"
)

// gridded is a small network whose last map has an eighth of the images' side.
func gridded(t *testing.T, size int) (*nn.Network, *graph.State) {
	t.Helper()
	n := mustNew(t, arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 3, Size: size, Channels: 1, Projection: 5})
	s := n.NewState()
	n.Init(s, 1)
	return n, s
}

// Where the cells tile the map, their mean is the projection of the pooled features, which is what a stored student computes.
func TestProjectedMapHasTheProjectionAsItsMean(t *testing.T) {
	for size, grid := range map[int]int{8: 1, 24: 3, 32: 4, 64: 4} {
		n, s := gridded(t, size)
		pooled, cells := newStep(t, n, s, 2, graph.Projection, meanSquare), newStep(t, n, s, 2, graph.ProjectedMap, meanSquare)
		pooled.run(t, noise(2*size*size))
		cells.run(t, noise(2*size*size))
		if n.Grid() != grid || len(cells.features[0]) != 2*grid*grid*5 {
			t.Fatalf("size %d: a grid of %d with %d values", size, n.Grid(), len(cells.features[0]))
		}
		for i, want := range pooled.features[0] {
			mean := 0.0
			for cell := range grid * grid {
				mean += float64(cells.features[0][(i/5*grid*grid+cell)*5+i%5]) / float64(grid*grid)
			}
			if math.Abs(mean-float64(want)) > 1e-5 {
				t.Errorf("size %d: the cells of feature %d have the mean %v, want %v", size, i, mean, want)
			}
		}
		if want, err := train.Bytes(n.Graph(), train.Config{Batch: 2, Outputs: []graph.Output{graph.ProjectedMap}}); err != nil || want != cells.training.Bytes() {
			t.Errorf("size %d: %d bytes are planned (%v), and %d taken", size, want, err, cells.training.Bytes())
		}
	}
}

// Central differences along the gradient of each of the last tensors, with cells that are pixels and with cells that overlap, and alongside the
// logits, whose gradient meets theirs.
func TestGradientOfTheProjectedMap(t *testing.T) {
	for _, size := range []int{24, 56} {
		n, s := gridded(t, size)
		var value float64
		x := newSteps(t, n, s, 2, []graph.Output{graph.Logits, graph.ProjectedMap}, func(features, gradients [][]float32) (_ float64, err error) {
			value, err = meanSquare(features, gradients)
			return value, err
		})
		images := noise(2 * size * size)
		x.run(t, images)
		gradients, start, params := slices.Clone(x.gradients), slices.Clone(s.Params), n.Params()
		for _, p := range params[len(params)-7:] {
			length := 0.0
			for _, g := range gradients[p.Offset:][:p.Len] {
				length = math.Hypot(length, float64(g))
			}
			const h = 0.005
			at := func(distance float64) float64 {
				copy(s.Params, start)
				for i := p.Offset; i < p.Offset+p.Len; i++ {
					s.Params[i] += float32(distance / length * float64(gradients[i]))
				}
				x.run(t, images)
				return value
			}
			if slope := (at(h) - at(-h)) / (2 * h); !(math.Abs(slope/length-1) < 0.02) {
				t.Errorf("size %d: the gradient of %s has the length %v, and the slope along it is %v", size, p.Name, length, slope)
			}
		}
	}
}

func TestProjectedMapIsRefused(t *testing.T) {
	n, _ := gridded(t, 32)
	if _, err := train.Bytes(n.Graph(), train.Config{Batch: 2, Outputs: []graph.Output{graph.ProjectedMap, graph.Projection}}); err == nil || !strings.Contains(err.Error(), "only one") {
		t.Errorf("beside the projection: %v", err)
	}
	if _, err := train.Bytes(mustNew(t, tiny).Graph(), train.Config{Batch: 2, Outputs: []graph.Output{graph.ProjectedMap}}); err == nil || !strings.Contains(err.Error(), "no projection") {
		t.Errorf("without a projection: %v", err)
	}
}
