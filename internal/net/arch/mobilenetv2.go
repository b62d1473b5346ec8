package arch

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"pupil/internal/net/graph"
)

// MobileNetV2 is the design of Sandler et al., "MobileNetV2: Inverted Residuals and Linear Bottlenecks" (2018), in
// torchvision's form.
type MobileNetV2 struct {
	Width      float64 // multiplies every number of channels, which is then rounded to a multiple of 8
	Cifar      bool    // stride 1 in the stem and in the first stage of stride 2, for images of about 32 x 32
	TensorFlow bool    // strides are padded as in TensorFlow, and batch norms have the epsilon of Keras' network
}

var mobileNetsV2 = family{
	title: "MobileNetV2",
	variants: []variant{
		MobileNetV2{}.variant("", 224), MobileNetV2{Cifar: true}.variant(cifar, 32), MobileNetV2{TensorFlow: true}.variant(tensorFlow, 224),
	},
	namings:   []naming{{Torchvision, mobileNetV2Names}, {Timm, timmNames}, {Transformers, transformersMobileNetNames}},
	hidden:    true,
	timm:      regexp.MustCompile(`^mobilenetv2_\d+$`),
	processor: "MobileNetV2",
	fixed:     map[string]any{"hidden_act": "relu6"},
	adapt: func(m *Match, h Hints) {
		if m.Library != Transformers {
			return
		}
		epsilon, _ := h.Keys["layer_norm_eps"].(float64)
		m.Epsilon = float32(cmp.Or(epsilon, 1e-3))
		if h.Keys["tf_padding"] != false {
			m.Architecture += tensorFlow
		}
	},
}

func mobileNetV2Names(p place) (string, string) {
	switch p.part {
	case stem:
		return numbered("features.0")
	case expand, filter:
		return numbered("features.%d.conv.%d", p.number+1, p.index)
	case project:
		return fmt.Sprintf("features.%d.conv.%d", p.number+1, p.index), fmt.Sprintf("features.%d.conv.%d", p.number+1, p.index+1)
	case last:
		return numbered("features.%d", p.number+1)
	}
	return fmt.Sprint("classifier.", p.index), ""
}

func transformersMobileNetNames(p place) (string, string) {
	block := fmt.Sprint("layer.", p.number-1)
	if p.number == 0 {
		block = "conv_stem"
	}
	switch p.part {
	case last:
		return transformersLayer("conv_1x1")
	case hidden, logits:
		return timmNames(p)
	}
	return transformersLayer(block + map[part]string{stem: ".first_conv", expand: ".expand_1x1", filter: ".conv_3x3", project: ".reduce_1x1"}[p.part])
}

var mobileNetV2Stages = []stage{
	{1, 16, 1, 3, 1}, {6, 24, 2, 3, 2}, {6, 32, 3, 3, 2}, {6, 64, 4, 3, 2}, {6, 96, 3, 3, 1}, {6, 160, 3, 3, 2}, {6, 320, 1, 3, 1},
}

func (d MobileNetV2) variant(ending string, size int) variant {
	return variant{"mobilenet_v2" + ending, 0, imageNet(size), func(b *builder) error {
		return MobileNetV2{b.Width, d.Cifar, d.TensorFlow}.build(b)
	}}
}

func (MobileNetV2) family() *family { return &mobileNetsV2 }

func (d MobileNetV2) build(b *builder) error {
	if err := validateWidth(d.Width); err != nil {
		return fmt.Errorf("mobilenet_v2: %w", err)
	}
	if d.TensorFlow {
		b.Epsilon, b.TensorFlow = 1e-3, true
	}
	stride, stages := 2, slices.Clone(mobileNetV2Stages)
	if d.Cifar {
		stride, stages[1].stride = 1, 1
	}
	x, p := b.stages(b.conv(0, place{part: stem}, divisible(32*d.Width), 3, stride, graph.ReLU6), stages, d.Width)
	x = b.Pool(b.conv(x, p, divisible(1280*max(1, d.Width)), 1, 1, graph.ReLU6))
	p = place{part: logits, index: 1}
	if b.Hidden > 0 {
		x, p.index = b.linear(x, place{part: hidden}, b.Hidden, graph.ReLU, small, graph.Init{}), 2
	}
	if b.Config.Outputs > 0 {
		b.linear(x, p, b.Config.Outputs, "", small, graph.Init{})
	}
	return nil
}
