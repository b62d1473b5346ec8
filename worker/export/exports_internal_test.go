package export

import (
	"slices"
	"sync"

	"pupil/internal/net/graph"
	"pupil/internal/net/nn"
)

// Calibrate finds the Ranges of plain rounding to int8, from images as Quantize takes them. That is quicker than Quantize, and far less exact for
// pretrained MobileNets.
func Calibrate(n *nn.Network, s *graph.State, c Config, images [][]byte) ([]Range, error) {
	c.Precision = Float32
	g, err := c.lowered(n, s)
	if err != nil {
		return nil, err
	}
	if len(images) == 0 {
		return nil, errNoImages
	}
	var values []int
	for _, o := range g.Ops {
		values = append(values, o.Out)
	}
	ranges := make([]Range, len(g.Values))
	var lock sync.Mutex
	return ranges, c.each(g, images, values, func(_, v int, data []float32) {
		low, high := slices.Min(data), slices.Max(data)
		lock.Lock()
		defer lock.Unlock()
		ranges[v] = Range{min(ranges[v][0], low), max(ranges[v][1], high)}
	})
}

// Targets are all that take a classifier in float32. Files without a target are ONNX as any program with opset 17 takes it, or safetensors.
func Targets() []Target {
	return slices.DeleteFunc(allTargets(), func(t Target) bool { return t.Only != "" || t.form.yolo })
}
