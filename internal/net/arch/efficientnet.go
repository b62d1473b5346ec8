package arch

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"pupil/internal/net/graph"
)

// EfficientNet-Lite is EfficientNet (Tan and Le, 2019) for phones and int8: with ReLU6, without squeeze-and-excite, and with a stem, a head and outer
// stages that do not grow. The variants _tf are Google's, whose weights timm has as tf_efficientnet_lite0 and so on. Tensors have timm's names.
var efficientNetsLite = family{
	title: "EfficientNet-Lite",
	variants: slices.Concat(
		lite(0, 1, 1, 224, 0.875, "bicubic"), lite(1, 1, 1.1, 240, 0.882, "bicubic"), lite(2, 1.1, 1.2, 260, 0.89, "bicubic"),
		lite(3, 1.2, 1.4, 300, 0.904, "bilinear"), lite(4, 1.4, 1.8, 380, 0.92, "bilinear"),
	),
	namings: []naming{{Timm, timmNames}},
	timm:    regexp.MustCompile(`^(tf_)?efficientnet_lite[0-4]$`),
	adapt: func(m *Match, h Hints) {
		if strings.HasPrefix(h.Architecture, "efficientnet") && !strings.HasSuffix(h.Architecture, tensorFlow) {
			m.Architecture = strings.TrimSuffix(m.Architecture, tensorFlow)
		}
	},
}

var liteStages = []stage{
	{1, 16, 1, 3, 1}, {6, 24, 2, 3, 2}, {6, 40, 2, 5, 2}, {6, 80, 3, 3, 2}, {6, 112, 3, 5, 1}, {6, 192, 4, 5, 2}, {6, 320, 1, 3, 1},
}

// lite is a network with its multipliers and Google's preparation, as timm has them: padded as in TensorFlow, and as in PyTorch.
func lite(number int, width, depth float64, size int, share float64, interpolation string) []variant {
	build := func(b *builder) error {
		stages := slices.Clone(liteStages)
		for i := 1; i < len(stages)-1; i++ {
			stages[i].blocks = int(math.Ceil(float64(stages[i].blocks) * depth))
		}
		x, p := b.stages(b.conv(0, place{part: stem}, 32, 3, 2, graph.ReLU6), stages, width*b.Width)
		x = b.Pool(b.conv(x, p, 1280, 1, 1, graph.ReLU6))
		if b.Config.Outputs > 0 {
			b.linear(x, place{part: logits}, b.Config.Outputs, "", small, graph.Init{})
		}
		return nil
	}
	name := fmt.Sprint("efficientnet_lite", number)
	google := graph.Preparation{Size: size, Resize: int(float64(size) / share), Interpolation: interpolation, Mean: halves, Std: halves}
	return []variant{
		{name + tensorFlow, 0, google, func(b *builder) error {
			b.Epsilon, b.TensorFlow = 1e-3, true
			return build(b)
		}},
		{name, 0, imageNet(size), build},
	}
}
