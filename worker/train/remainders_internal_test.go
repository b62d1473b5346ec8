package train

import (
	"math"
	"slices"
	"testing"

	"pupil/allreduce"
	"pupil/internal/kernel"
	"pupil/internal/net/arch"
	"pupil/internal/net/nn"
)

// TestWideStatistics: small variances survive the sum beside a large one, for any number of lanes. The first two are from a trained YOLOX-Nano.
func TestWideStatistics(t *testing.T) {
	n, err := nn.New(arch.Config{Architecture: "resnet10_cifar", Width: 0.125, Outputs: 5, Size: 16, Channels: 1})
	if err != nil {
		t.Fatal(err)
	}
	variances, divide := []float32{87.76, 4.5e-4, 1e-5, 0}, new(kernel.Workspace).Divide
	mean := func(lanes int, wide bool) []float32 {
		s := &State{Network: n, Model: n.NewState()}
		if err := s.SetWire(allreduce.Fixed32, lanes); err != nil {
			t.Fatal(err)
		}
		s.Scales.Statistics.Expect(1, 256*float64(lanes)*float64(variances[0])) // as after a step with these values
		layout := newLayout(n, 0, nil, false)
		if wide {
			layout.addRemainders()
		}
		e, l := newExchange(layout, s.Scales), &lane{statistics: make([]float32, layout.sizes[1]), divide: divide}
		e.begin(s.Scales.exponents())
		copy(layout.slice(layout.params+1, nil, l.statistics), variances)
		e.findRemainders(l.statistics)
		for range lanes {
			if err := e.give(0, l); err != nil {
				t.Fatal(err)
			}
		}
		for _, b := range e.buckets {
			b.wide.total = b.wide.mine
		}
		sums, saturated := make([]float32, layout.sizes[1]), make([]int, len(layout.tensors))
		e.result(make([]float32, layout.sizes[0]), sums, make([]float64, len(layout.tensors)), saturated, divide)
		if slices.Max(saturated) > 0 {
			t.Errorf("%d lanes: values have saturated: %v", lanes, saturated)
		}
		for i := range sums {
			sums[i] /= float32(lanes)
		}
		return layout.slice(layout.params+1, nil, sums)
	}
	for _, lanes := range []int{1, 2, 3, 16, 128} {
		for i, got := range mean(lanes, true)[:len(variances)] {
			if want := variances[i]; math.Abs(float64(got-want)) > 1e-3*float64(want) {
				t.Errorf("%d lanes: the mean of %g is %g", lanes, want, got)
			}
		}
	}
	if got := mean(16, false)[1]; got != 0 {
		t.Errorf("a job without the key must keep its bits, but has a variance of %g", got)
	}
}
