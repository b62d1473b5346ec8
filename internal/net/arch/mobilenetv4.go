package arch

import (
	"fmt"
	"regexp"

	"pupil/internal/net/graph"
)

// These are the convolutional networks of Qin et al., "MobileNetV4: Universal Models for the Mobile Ecosystem" (2024), in timm's form. As in
// MobileNetV3, the classifier has a hidden layer; here that is a convolution of the pooled features, with a batch norm.
var mobileNetsV4 = family{
	title:      "MobileNetV4",
	variants:   []variant{mobileNetV4("small", mobileNetV4Small), mobileNetV4("medium", mobileNetV4Medium)},
	namings:    []naming{{Timm, mobileNetV4Names}},
	classifier: []string{"conv_head", "norm_head"},
	timm:       regexp.MustCompile(`^mobilenetv4_conv_(small|medium)(_\d+)?$`),
}

// The stages of each network. All but the last begin with a stride of 2.
var (
	mobileNetV4Small = [][]mobileNetV4Block{
		{single{3, 32}, single{1, 32}},
		{single{3, 96}, single{1, 64}},
		{uib{5, 5, 3, 96}, uib{0, 3, 2, 96}, uib{0, 3, 2, 96}, uib{0, 3, 2, 96}, uib{0, 3, 2, 96}, uib{3, 0, 4, 96}},
		{uib{3, 3, 6, 128}, uib{5, 5, 4, 128}, uib{0, 5, 4, 128}, uib{0, 5, 3, 128}, uib{0, 3, 4, 128}, uib{0, 3, 4, 128}},
		{single{1, 960}},
	}
	mobileNetV4Medium = [][]mobileNetV4Block{
		{fused{3, 4, 48}},
		{uib{3, 5, 4, 80}, uib{3, 3, 2, 80}},
		{
			uib{3, 5, 6, 160},
			uib{3, 3, 4, 160},
			uib{3, 3, 4, 160},
			uib{3, 5, 4, 160},
			uib{3, 3, 4, 160},
			uib{3, 0, 4, 160},
			uib{0, 0, 2, 160},
			uib{3, 0, 4, 160},
		},
		{
			uib{5, 5, 6, 256},
			uib{5, 5, 4, 256},
			uib{3, 5, 4, 256},
			uib{3, 5, 4, 256},
			uib{0, 0, 4, 256},
			uib{3, 0, 4, 256},
			uib{3, 5, 2, 256},
			uib{5, 5, 4, 256},
			uib{0, 0, 4, 256},
			uib{0, 0, 4, 256},
			uib{5, 0, 2, 256},
		},
		{single{1, 960}},
	}
)

func mobileNetV4(name string, stages [][]mobileNetV4Block) variant {
	input := imageNet(224)
	input.Interpolation = "bicubic"
	return variant{"mobilenet_v4_conv_" + name, 0, input, func(b *builder) error {
		x := b.conv(0, place{part: stem}, max(32, b.wide(32)), 3, 2, graph.ReLU)
		for stage, blocks := range stages {
			for i, block := range blocks {
				stride := 1
				if i == 0 && stage < len(stages)-1 {
					stride = 2
				}
				b.Block = fmt.Sprintf("blocks.%d.%d", stage, i)
				x = block.add(b, x, stride)
			}
		}
		x = b.Pool(x)
		if b.Config.Outputs > 0 {
			x = b.conv(x, place{part: hidden}, 1280, 1, 1, graph.ReLU)
			b.linear(x, place{part: logits}, b.Config.Outputs, "", small, graph.Init{})
		}
		return nil
	}}
}

// mobileNetV4Names names the layers outside the blocks. Only timm has this family, so the blocks name their own.
func mobileNetV4Names(p place) (string, string) {
	if p.part == hidden {
		return "conv_head", "norm_head"
	}
	return timmNames(p)
}

type mobileNetV4Block interface {
	add(b *builder, x, stride int) int
}

// single is a block of one convolution.
type single struct{ size, channels int }

func (d single) add(b *builder, x, stride int) int {
	return b.inBlock(x, "conv", "bn1", graph.Filter{Outputs: b.wide(d.channels), Size: d.size, Stride: stride, Act: graph.ReLU})
}

// fused is an inverted block in which one dense convolution both expands and filters.
type fused struct{ size, expansion, channels int }

func (d fused) add(b *builder, x, stride int) int {
	x = b.inBlock(x, "conv_exp", "bn1", graph.Filter{Outputs: d.expansion * b.Values[x].C, Size: d.size, Stride: stride, Act: graph.ReLU})
	return b.inBlock(x, "conv_pwl", "bn2", graph.Filter{Outputs: b.wide(d.channels), Size: 1, Stride: 1})
}

// uib is the universal inverted bottleneck: an inverted block with optional depthwise filters before and after its expansion.
type uib struct {
	before, after       int // sizes of the filters; 0: there is none
	expansion, channels int
}

func (d uib) add(b *builder, in, stride int) int {
	x, channels := in, b.Values[in].C
	layer := func(name string, f graph.Filter) { x = b.inBlock(x, name+".conv", name+".bn", f) }
	if d.before > 0 {
		layer("dw_start", graph.Filter{Outputs: channels, Size: d.before, Stride: 1, Depthwise: true})
	}
	layer("pw_exp", graph.Filter{Outputs: d.expansion * channels, Size: 1, Stride: 1, Act: graph.ReLU})
	if d.after > 0 {
		layer("dw_mid", graph.Filter{Outputs: d.expansion * channels, Size: d.after, Stride: stride, Depthwise: true, Act: graph.ReLU})
	}
	layer("pw_proj", graph.Filter{Outputs: b.wide(d.channels), Size: 1, Stride: 1})
	if stride > 1 {
		return x
	}
	return b.Add(x, in, "")
}

// inBlock adds a convolution and its norm, with names inside the current block.
func (b *builder) inBlock(x int, name, norm string, f graph.Filter) int {
	f.Name, f.Norm = b.Block+"."+name, b.Block+"."+norm
	return b.Conv(x, f)
}

// wide scales a number of channels by the network's width.
func (b *builder) wide(channels int) int { return divisible(float64(channels) * b.Width) }
