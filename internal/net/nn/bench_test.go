package nn_test

import (
	"fmt"
	"testing"

	"pupil/internal/net/arch"
	"pupil/internal/net/graph"
	"pupil/internal/net/infer"
	"pupil/internal/net/nn"
)

// BenchmarkTrain is the student's part of the steps of make bench-torch, with one lane and with two.
func BenchmarkTrain(b *testing.B) {
	for _, c := range []struct {
		arch.Config
		batches []int
	}{
		{arch.Config{Architecture: "mobilenet_v2_cifar", Width: 0.5, Outputs: 10, Size: 32, Channels: 3}, []int{64, 32}},
		{arch.Config{Architecture: "mobilenet_v2", Width: 1, Outputs: 1000, Size: 224, Channels: 3}, []int{16, 8}},
		{arch.Config{Architecture: "mobilenet_v3_small", Width: 1, Outputs: 1000, Size: 224, Channels: 3}, []int{16}},
	} {
		for _, batch := range c.batches {
			name := fmt.Sprintf("%s-%v/%dx%dx%d/batch%d", c.Architecture, c.Width, c.Size, c.Size, c.Channels, batch)
			b.Run(name, func(b *testing.B) {
				n := mustNew(b, c.Config)
				s := n.NewState()
				n.Init(s, 1)
				x := newStep(b, n, s, batch, graph.Logits, meanSquare)
				images := noise(batch * c.Size * c.Size * c.Channels)
				for b.Loop() {
					x.run(b, images)
				}
				report(b, batch, x.training.Bytes())
			})
		}
	}
}

func BenchmarkInference(b *testing.B) {
	for _, c := range []struct {
		arch.Config
		batch int
	}{
		{arch.Config{Architecture: "resnet18_cifar", Width: 0.125, Outputs: 10, Size: 28, Channels: 1}, 16},
		{arch.Config{Architecture: "resnet18_cifar", Width: 0.25, Outputs: 10, Size: 28, Channels: 1}, 16},
		{arch.Config{Architecture: "resnet18_cifar", Width: 1, Outputs: 10, Size: 32, Channels: 3}, 64},
		{arch.Config{Architecture: "resnet50", Width: 1, Outputs: 1000, Size: 224, Channels: 3}, 16},
		{arch.Config{Architecture: "mobilenet_v2", Width: 1, Outputs: 1000, Size: 224, Channels: 3}, 16},
		{arch.Config{Architecture: "mobilenet_v3_large", Width: 1, Outputs: 1000, Size: 224, Channels: 3}, 16},
	} {
		for _, f := range []infer.FreezeConfig{{}, {Quantized: true}} {
			precision := "float32"
			if f.Quantized {
				precision = "int8"
			}
			name := fmt.Sprintf("%s-%v/%dx%dx%d/batch%d/%s", c.Architecture, c.Width, c.Size, c.Size, c.Channels, c.batch, precision)
			b.Run(name, func(b *testing.B) {
				n := mustNew(b, c.Config)
				s := n.NewState()
				n.Init(s, 1)
				inference, err := freeze(b, n, s, f).NewInference(nn.InferenceConfig{Batch: c.batch})
				if err != nil {
					b.Fatal(err)
				}
				defer inference.Close()
				images := noise(c.batch * c.Size * c.Size * c.Channels)
				for b.Loop() {
					if _, _, err := inference.Run(images); err != nil {
						b.Fatal(err)
					}
				}
				report(b, c.batch, inference.Bytes())
			})
		}
	}
}

// report adds images a second and the memory of activations.
func report(b *testing.B, batch int, bytes int64) {
	b.ReportAllocs()
	b.ReportMetric(float64(batch*b.N)/b.Elapsed().Seconds(), "images/s")
	b.ReportMetric(float64(bytes), "activation-bytes")
}
