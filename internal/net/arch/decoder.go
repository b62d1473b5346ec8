package arch

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"pupil/internal/net/graph"
)

// Multiple divides the height and the width of the input of a network with a decoder, so that each of its maps is exactly twice the next.
const Multiple = 32

// Frame returns the input that is nearest to images with some shorter side and some width over height; 0: they are square.
func Frame(shorter int, aspect float64) (width, height int) {
	aspect = cmp.Or(aspect, 1)
	side := func(ratio float64) int { return Multiple * int(math.Round(float64(shorter)*max(ratio, 1)/Multiple)) }
	return side(aspect), side(1 / aspect)
}

// NewAt builds a network with a decoder for an input of another height and width. Its tensors are those of New.
func NewAt(c Config, height, width int) (*graph.Graph, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Decoder == 0 {
		return nil, fmt.Errorf("%s has no decoder, so its input is square", c.Architecture)
	}
	for _, side := range []int{height, width} {
		if side < Multiple || side > MaxSize || side%Multiple != 0 {
			return nil, fmt.Errorf("the input is %d x %d; each side must be a multiple of %d, at most %d", width, height, Multiple, MaxSize)
		}
	}
	return newAt(c, height, width)
}

// DecodesBoxes reports whether a network is a detector in ONNX that gives a table of boxes, in place of a map of logits.
func (c Config) DecodesBoxes() bool {
	return c.Architecture == ONNX && c.Listing == "" && c.Decoder > 0
}

// Padded reports whether a network may be trained on crops that are larger than its images.
func (c Config) Padded() bool { return c.Pyramid > 0 || IsDetector(c.Architecture) }

func (c Config) decoderFaults() (faults faultList) {
	switch {
	case c.Pyramid < 0 || c.Pyramid > MaxPyramid || c.Pyramid%PyramidMultiple != 0 || c.Pyramid > 0 && c.Decoder == 0:
		faults = append(faults, fmt.Errorf("pyramid is %d; it must be 0, or with a decoder a multiple of %d up to %d", c.Pyramid, PyramidMultiple, MaxPyramid))
	case c.Decoder == 0:
	case c.Decoder != 4 && c.Decoder != 8 && !IsDetector(c.Architecture):
		faults = append(faults, fmt.Errorf("decoder is %d; it must be the stride 4 or 8, or 0 for none", c.Decoder))
	case c.Size%Multiple != 0:
		faults = append(faults, fmt.Errorf("size is %d; with a decoder it must be a multiple of %d", c.Size, Multiple))
	case c.Outputs == 0 || c.Hidden > 0 || c.Transformer != Transformer{}:
		faults = append(faults, fmt.Errorf("a decoder needs a convolutional network with outputs, and without a hidden layer"))
	}
	return faults
}

// decoder adds a feature pyramid (Lin et al., 2017) of depthwise separable convolutions, and makes the logits a map with some channels.
func (b *builder) decoder(stride, outputs int) error {
	backbone, x := len(b.Ops), b.Value(graph.FeatureMap)
	level := b.Values[0].H / b.Values[x].H
	if level < stride {
		return fmt.Errorf("its last map has the stride %d, which is finer than the decoder's %d; set student.decoder to %[1]d", level, stride)
	}
	if b.Pyramid > 0 {
		return b.pyramid(level, stride, outputs)
	}
	channels := func(level int) int { return min(12*level, 96) }
	conv := func(x int, name string, f graph.Filter, gain float64) int {
		b.Block = fmt.Sprint("decoder.", level)
		return b.decoderConv(x, name, f, gain)
	}
	separable := func(x int, name string, size, outputs int) int {
		x = conv(x, name+"filter", graph.Filter{Outputs: b.Values[x].C, Size: size, Depthwise: true, Act: graph.ReLU}, 1)
		return conv(x, name+"mix", graph.Filter{Outputs: outputs, Size: 1, Act: graph.ReLU}, 1)
	}
	const quiet = 0.15 // the outputs of a pretrained block have deviations of up to 10
	x = conv(x, "lateral", graph.Filter{Outputs: channels(level), Size: 1, Act: graph.ReLU}, 0.5)
	for level > stride {
		x = separable(x, "", 5, channels(level/2))
		level /= 2
		b.Block = fmt.Sprint("decoder.", level)
		x = b.Upsample(x)
		tap := b.blockEnd(backbone, b.Values[x].H)
		if tap < 0 {
			return fmt.Errorf("it has no map of stride %d for a decoder", level)
		}
		x = b.Add(conv(tap, "lateral", graph.Filter{Outputs: channels(level), Size: 1}, quiet), x, graph.ReLU)
	}
	if stride > 4 { // where that costs little
		x = separable(x, "", 5, channels(level))
	}
	x = separable(x, "last_", 3, channels(level))
	b.Graph.Outputs[graph.Logits] = b.Linear(x, "decoder.logits", outputs, "", small, graph.Init{}, 1, 1)
	return nil
}

// blockEnd returns the value of the last block with some height among the first operations, or else any last value of that height, or -1.
func (b *builder) blockEnd(operations, height int) int {
	last := -1
	for _, o := range slices.Backward(b.Ops[:operations]) {
		if b.Values[o.Out].H != height || o.Type == graph.Mean || o.Type == graph.Linear {
			continue
		}
		if o.Type == graph.Add || o.Type == graph.Conv && o.Act == "" {
			return o.Out
		}
		last = max(last, o.Out)
	}
	return last
}
