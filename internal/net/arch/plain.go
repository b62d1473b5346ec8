package arch

import (
	"fmt"
	"math"

	"pupil/internal/net/graph"
)

var plains = family{
	title:    "plain8",
	variants: []variant{{"plain8", 24, imageNet(32), plain8}},
	namings: []naming{{Torchvision, func(p place) (string, string) {
		switch p.part {
		case stem:
			return "conv1", "bn1"
		case branch:
			return fmt.Sprintf("layer%d.conv%d", p.stage+1, p.index+1), fmt.Sprintf("layer%d.bn%d", p.stage+1, p.index+1)
		}
		return "fc", ""
	}}},
}

// plain8 is a wide and shallow network without shortcuts for small images: a stem, three stages of two convolutions, a max pool after the
// first of them, and the classifier. Such networks learn CIFAR-10 in the least time (Jordan, "94% on CIFAR-10 in 3.29 Seconds on a Single GPU", 2024).
func plain8(b *builder) error {
	if eighths := 8 * b.Width; eighths < 1 || eighths != math.Trunc(eighths) { // then every number of channels is whole
		return fmt.Errorf("width is %v; it must be a multiple of 0.125, such as %v", b.Width, max(1, math.Round(eighths))/8)
	}
	b.Winograd = true // which halves the time. Older networks keep their bits without it
	x := b.conv(0, place{part: stem}, int(24*b.Width), 3, 1, graph.ReLU)
	for stage, channels := range []float64{64, 256, 256} {
		x = b.conv(x, place{part: branch, stage: stage}, int(channels*b.Width), 3, 1, graph.ReLU)
		x = b.MaxPool(x, fmt.Sprintf("layer%d.maxpool", stage+1), 2, 2)
		x = b.conv(x, place{part: branch, stage: stage, index: 1}, int(channels*b.Width), 3, 1, graph.ReLU)
	}
	b.classifier(b.Pool(x))
	return nil
}
