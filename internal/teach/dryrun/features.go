package dryrun

import (
	"context"
	"slices"

	"pupil/augment"
	"pupil/internal/base/system"
	"pupil/internal/data/appearance"
	"pupil/internal/model"
	"pupil/internal/model/inference"
)

// Observer opens a convolutional network to analyse small views with. It returns nil for a network that has no features of a whole image.
func Observer(ctx context.Context, network string) (_ *appearance.Network, release func(), err error) {
	const side = 128
	m, err := inference.Open(ctx, network)
	if err != nil || m.Config.Decoder > 0 {
		return nil, func() {}, err
	}
	if m.Config.Size > side {
		_ = m.Resize(side) // a network of a fixed size keeps its own
	}
	runners := make(chan *model.Runner, system.Threads())
	release = func() {
		for range len(runners) {
			(<-runners).Close()
		}
	}
	for range cap(runners) {
		r, err := m.NewRunner(1)
		if err != nil {
			return nil, release, err
		}
		runners <- r
	}
	input := m.View().Config()
	return &appearance.Network{
		View: augment.Config{Size: input.Size, Channels: input.Channels, Mean: input.Mean, Std: input.Std},
		Features: func(view []float32) ([]float32, error) {
			r := <-runners
			defer func() { runners <- r }()
			out, err := r.Run(view)
			if err != nil {
				return nil, err
			}
			return slices.Clone(out.Pooled), nil
		},
	}, release, nil
}
