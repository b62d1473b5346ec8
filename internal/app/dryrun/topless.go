package dryrun

import (
	"context"
	"slices"

	"pupil/augment"
	"pupil/internal/kernel/vector"
	"pupil/storage/dataset"
	"pupil/storage/weights"
	"pupil/worker/student"
)

// Topless reports whether a dataset's images might as well be upside down, as those of a microscope or a drone might. It asks whether a pretrained
// network's features can tell which way up a sample of them is. With few images the answer is no.
func Topless(ctx context.Context, network string, d *dataset.Dataset) (bool, error) {
	const (
		least, sample = 5, 64
		telling       = 0.8 // of the images
	)
	m, err := student.OpenWith(ctx, network, weights.Options{})
	if err != nil || m.Config.Decoder > 0 {
		return false, err
	}
	runner, err := m.NewRunner(2)
	if err != nil {
		return false, err
	}
	defer runner.Close()
	each, width, n := m.View().Len(), m.Network.Features(), min(sample, d.Count())
	both, sum := make([]float32, 2*each), make([]float32, width)
	var changes [][]float32
	for i := range n {
		_, data, err := d.Sample(ctx, i*d.Count()/n)
		if err != nil {
			return false, err
		}
		if m.Decode(both[:each], data, augment.Key{}) != nil {
			continue
		}
		turned := both[:each:each]
		for _, row := range slices.Backward(slices.Collect(slices.Chunk(both[:each], each/m.Config.Size))) {
			turned = append(turned, row...)
		}
		out, err := runner.Run(turned)
		if err != nil {
			return false, err
		}
		change := out.Pooled[:width]
		for k := range change {
			change[k] -= out.Pooled[width+k]
		}
		vector.Normalise(change)
		for k, v := range change {
			sum[k] += v
		}
		changes = append(changes, change)
	}
	alike := 0
	for _, change := range changes {
		if vector.Dot(change, sum) > vector.Dot(change, change) { // as the other images change
			alike++
		}
	}
	println("alike", alike, len(changes), vector.Dot(sum, sum))
	return len(changes) >= least && float64(alike) < telling*float64(len(changes)), nil
}
