package optim_test

import (
	"slices"
	"testing"

	"pupil/internal/base/random"
	"pupil/worker/optim"
)

// A divided update has the bits of a whole one, wherever ranges cut groups and blocks, and in whatever order they come.
func TestThreads(t *testing.T) {
	const size = 150_003
	groups := []optim.Group{{Len: 700, Decay: true, Columns: 7}, {Offset: 700, Len: 33}, {Offset: 1_000, Len: size - 1_003, Decay: true}}
	backwards := optim.Threads(func(n, _ int, f func(from, to int)) {
		for to := n; to > 0; to -= n/200 + 1 {
			f(max(to-n/200-1, 0), to)
		}
	})
	for _, name := range optim.Names() {
		results := [2][]float32{}
		for divided := range results {
			values := random.New(random.PurposeTest, 1)
			draw := func() []float32 {
				v := make([]float32, size)
				for i := range v {
					v[i] = float32(values.Normal())
				}
				return v
			}
			params := draw()
			c := optim.Config{Name: name, WeightDecay: 0.1, Momentum: 0.9, TrustCoefficient: 0.01, Beta1: 0.9, Beta2: 0.99, Epsilon: 1e-8}
			o, err := optim.New(c, size, groups)
			if err != nil {
				t.Fatal(err)
			}
			average, err := optim.NewAverage(optim.AverageConfig{Decay: 0.5}, params, nil)
			if err != nil {
				t.Fatal(err)
			}
			for step := range 2 {
				if gradients := draw(); divided == 1 {
					backwards.ClipNorm(gradients, 10)
					backwards.Step(o, params, gradients, step, 0.1)
					backwards.Average(average, params, nil, step)
				} else {
					optim.ClipNorm(gradients, 10)
					o.Step(params, gradients, step, 0.1)
					average.Update(params, nil, step)
				}
			}
			if optim.Norm(params) != backwards.Norm(params) {
				t.Errorf("%s: the divided norm differs", name)
			}
			results[divided] = append(params, average.Params()...)
		}
		if !slices.Equal(results[0], results[1]) {
			t.Errorf("%s: the divided update differs", name)
		}
	}
}
