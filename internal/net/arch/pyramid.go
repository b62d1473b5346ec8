package arch

import (
	"fmt"

	"pupil/internal/net/graph"
)

// Bounds of Config.Pyramid.
const (
	PyramidMultiple = 16
	MaxPyramid      = 1024
)

// pyramid adds a decoder whose way from the backbone to the logits is linear, with residual blocks beside it. The logits thus see the pretrained features
// from the first step, whereas the plain decoder must first learn to pass them through its random layers. level is the stride of the backbone's last map.
func (b *builder) pyramid(level, stride, outputs int) error {
	backbone, channels := len(b.Ops), b.Pyramid
	b.Block = fmt.Sprint("decoder.", level)
	x := b.decoderConv(b.Value(graph.FeatureMap), "lateral", graph.Filter{Outputs: channels, Size: 1}, 0.35)
	for x = b.refine(x, level); level > stride; x = b.refine(x, level) {
		if level /= 2; level < 8 { // such a map has many cells
			channels /= 2
			x = b.decoderConv(x, "narrow", graph.Filter{Outputs: channels, Size: 1}, 0.7)
		}
		b.Block = fmt.Sprint("decoder.", level)
		x = b.Upsample(x)
		tap := b.blockEnd(backbone, b.Values[x].H)
		if tap < 0 {
			return fmt.Errorf("it has no map of stride %d for a decoder", level)
		}
		lateral := b.decoderConv(tap, "lateral", graph.Filter{Outputs: channels, Size: 1}, 0.7)
		b.Maker(lateral).Norm.Scale.Init.Value = 0.1 // the outputs of a pretrained block have deviations of up to 10
		x = b.Add(lateral, x, "")
	}
	b.Graph.Outputs[graph.Logits] = b.Linear(x, "decoder.logits", outputs, "", small, graph.Init{}, 1, 1)
	return nil
}

// refine adds the residual blocks of the map with some stride. Each filters the channels apart and then mixes them, as in ConvNeXt (Liu et al., 2022).
func (b *builder) refine(x, level int) int {
	channels := b.Values[x].C
	blocks, hidden := 2, 2*channels
	if level <= 8 {
		blocks, hidden = 1, channels
	}
	for i := range blocks {
		y := b.decoderConv(x, fmt.Sprint("filter", i), graph.Filter{Outputs: channels, Size: 5, Depthwise: true}, 0.7)
		y = b.decoderConv(y, fmt.Sprint("expand", i), graph.Filter{Outputs: hidden, Size: 1, Act: graph.ReLU}, 1)
		y = b.decoderConv(y, fmt.Sprint("mix", i), graph.Filter{Outputs: channels, Size: 1}, 0.3)
		x = b.Add(y, x, "")
	}
	return x
}

// decoderConv adds a convolution to the current block. Its first weights are scaled by its inputs and a gain, since a frozen norm does not correct the scale.
func (b *builder) decoderConv(x int, name string, f graph.Filter, gain float64) int {
	f.Name, f.Norm, f.Stride = b.Block+"."+name+".0", b.Block+"."+name+".1", 1
	x = b.Conv(x, f)
	w := b.Maker(x).Weight
	w.Init.Normal = gain * graph.Kaiming(w.Len/f.Outputs).Normal
	return x
}
