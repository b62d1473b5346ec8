package dryrun

import (
	"context"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/target"
	"pupil/internal/kernel/vector"
	"pupil/internal/model/inference"
)

// Topless reports whether a dataset's images might as well be upside down, as those of a microscope or a drone might. It compares how far a pretrained
// network's features move when a sample of them is flipped either way. For MobileNetV3, upside down is 2.6 to 3.9 times as far as mirrored with
// groceries, animals and streets, and 1.6 to just under 2.5 times with blood cells, leaves and rubbish on a table. Photographs of an aquarium reach only
// 2.46, and turning them harms a detector, so boxes need clearer evidence.
func Topless(ctx context.Context, network string, d *dataset.Dataset) (bool, error) {
	const sample = 32
	telling := 2.5
	if d.Manifest().Task == target.Boxes {
		telling = 2.2
	}
	m, err := inference.Open(ctx, network)
	if err != nil || m.Config.Decoder > 0 {
		return false, err
	}
	runner, err := m.NewRunner(3)
	if err != nil {
		return false, err
	}
	defer runner.Close()
	view, n := make([]float32, m.View().Len()), min(sample, d.Count())
	var mirrored, upsideDown float64
	for i := range n {
		_, data, err := d.Sample(ctx, i*d.Count()/n)
		if err != nil {
			return false, err
		}
		if m.Decode(view, data, augment.Key{}) != nil {
			continue
		}
		flipped := reversed(view, m.Config.Size*m.Config.Channels)
		out, err := runner.Run(slices.Concat(view, reversed(flipped, m.Config.Channels), flipped))
		if err != nil {
			return false, err
		}
		features := slices.Collect(slices.Chunk(out.Pooled, m.Network.Features()))
		mirrored, upsideDown = mirrored+distance(features[0], features[1]), upsideDown+distance(features[0], features[2])
	}
	return upsideDown < telling*mirrored, nil
}

// reversed returns values with their runs of some length in the opposite order.
func reversed(values []float32, length int) []float32 {
	runs := slices.Collect(slices.Chunk(values, length))
	slices.Reverse(runs)
	return slices.Concat(runs...)
}

// distance is that of two vectors at length 1, to which it scales them.
func distance(a, b []float32) float64 {
	vector.Normalise(a)
	vector.Normalise(b)
	return math.Sqrt(max(0, 2-2*vector.Dot(a, b)))
}
