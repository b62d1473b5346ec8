package arch

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"pupil/internal/net/graph"
)

// MobileNetV3 is the design of Howard et al., "Searching for MobileNetV3" (2019), in torchvision's form.
type MobileNetV3 struct {
	Large       bool
	Width       float64 // multiplies every number of channels, which is then rounded to a multiple of 8
	ReducedTail bool    // halves the channels of the last stage
	LastChannel int     // of the classifier's hidden layer; 0: 1024 (small) or 1280, halved by ReducedTail, by Width
	TensorFlow  bool    // strides are padded as in TensorFlow
}

var mobileNetsV3 = family{
	title: "MobileNetV3",
	variants: []variant{
		MobileNetV3{}.variant("small"), MobileNetV3{Large: true}.variant("large"),
		MobileNetV3{TensorFlow: true}.variant("small" + tensorFlow), MobileNetV3{Large: true, TensorFlow: true}.variant("large" + tensorFlow),
	},
	namings: []naming{{Torchvision, mobileNetV3Names}, {Timm, timmMobileNetV3Names}},
	timm:    regexp.MustCompile(`^(tf_)?mobilenetv3_(large|small)_\d+(_miil\w*)?$`),
	adapt: func(m *Match, h Hints) {
		switch {
		case m.Library != Timm:
		case strings.HasPrefix(h.Architecture, "tf_") || strings.HasPrefix(h.File, "tf_"):
			m.Architecture += tensorFlow
		default:
			m.Epsilon = 1e-5
		}
	},
}

func mobileNetV3Names(p place) (string, string) {
	switch p.part {
	case stem, last, hidden, logits:
		return mobileNetV2Names(p)
	case squeeze, excite:
		return fmt.Sprintf("features.%d.block.%d.fc%d", p.number+1, p.index, p.part-squeeze+1), ""
	}
	return numbered("features.%d.block.%d", p.number+1, p.index)
}

// timmMobileNetV3Names: the last convolution is a stage of its own, and the classifier's hidden layer a convolution of 1 x 1.
func timmMobileNetV3Names(p place) (string, string) {
	switch p.part {
	case last:
		return fmt.Sprintf("blocks.%d.0.conv", p.stage), fmt.Sprintf("blocks.%d.0.bn1", p.stage)
	case hidden:
		return "conv_head", ""
	}
	return timmNames(p)
}

// mobileNetV3Block is a row of the paper's table 1 or 2.
type mobileNetV3Block struct {
	size, expanded, outputs int
	excite                  bool
	act                     graph.Activation
	stride                  int
}

const relu, swish = graph.ReLU, graph.HardSwish

// The stages, by MobileNetV3.Large.
var mobileNetV3Stages = map[bool][][]mobileNetV3Block{
	false: {
		{{3, 16, 16, true, relu, 2}},
		{{3, 72, 24, false, relu, 2}, {3, 88, 24, false, relu, 1}},
		{{5, 96, 40, true, swish, 2}, {5, 240, 40, true, swish, 1}, {5, 240, 40, true, swish, 1}},
		{{5, 120, 48, true, swish, 1}, {5, 144, 48, true, swish, 1}},
		{{5, 288, 96, true, swish, 2}, {5, 576, 96, true, swish, 1}, {5, 576, 96, true, swish, 1}},
	},
	true: {
		{{3, 16, 16, false, relu, 1}},
		{{3, 64, 24, false, relu, 2}, {3, 72, 24, false, relu, 1}},
		{{5, 72, 40, true, relu, 2}, {5, 120, 40, true, relu, 1}, {5, 120, 40, true, relu, 1}},
		{{3, 240, 80, false, swish, 2}, {3, 200, 80, false, swish, 1}, {3, 184, 80, false, swish, 1}, {3, 184, 80, false, swish, 1}},
		{{3, 480, 112, true, swish, 1}, {3, 672, 112, true, swish, 1}},
		{{5, 672, 160, true, swish, 2}, {5, 960, 160, true, swish, 1}, {5, 960, 160, true, swish, 1}},
	},
}

func (d MobileNetV3) variant(ending string) variant {
	return variant{"mobilenet_v3_" + ending, 0, imageNet(224), func(b *builder) error {
		return MobileNetV3{Large: d.Large, Width: b.Width, TensorFlow: d.TensorFlow}.build(b)
	}}
}

func (MobileNetV3) family() *family { return &mobileNetsV3 }

func (d MobileNetV3) build(b *builder) error {
	if err := validateWidth(d.Width); err != nil {
		return fmt.Errorf("mobilenet_v3: %w", err)
	}
	if d.LastChannel < 0 || d.LastChannel > 1<<16 {
		return fmt.Errorf("mobilenet_v3: last channel is %d; it must be in 0..65536", d.LastChannel)
	}
	b.Epsilon, b.Momentum, b.TensorFlow = 1e-3, 0.01, d.TensorFlow
	wide := func(channels int, tail bool) int {
		if tail && d.ReducedTail {
			channels /= 2
		}
		return divisible(float64(channels) * d.Width)
	}
	x, stages, number := b.conv(0, place{part: stem}, wide(16, false), 3, 2, swish), mobileNetV3Stages[d.Large], 0
	for stage, rows := range stages {
		for i, r := range rows {
			tail := stage == len(stages)-1
			block := inverted{wide(r.expanded, tail && i > 0), wide(r.outputs, tail), r.size, r.stride, 0, r.act}
			if r.excite {
				block.squeezed = divisible(float64(block.expanded / 4))
			}
			x = b.inverted(x, place{stage: stage, block: i, number: number}, block)
			number++
		}
	}
	x = b.Pool(b.conv(x, place{part: last, stage: len(stages), number: number}, 6*b.Values[x].C, 1, 1, swish))
	if b.Config.Outputs > 0 {
		width := cmp.Or(d.LastChannel, wide(map[bool]int{false: 1024, true: 1280}[d.Large], true))
		x = b.linear(x, place{part: hidden}, width, swish, small, graph.Init{})
		b.linear(x, place{part: logits, index: 3}, b.Config.Outputs, "", small, graph.Init{})
	}
	return nil
}
