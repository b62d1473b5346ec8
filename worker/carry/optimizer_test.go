package carry_test

import (
	"math"
	"slices"
	"strings"
	"testing"

	"pupil/internal/job"
	"pupil/internal/job/setup"
	"pupil/internal/net/graph"
	"pupil/worker/carry"
	"pupil/worker/optim"
	"pupil/worker/train"
)

// With layer_decay, the first layer moves a tenth as far as without, the projection as far, and the layers between them further and further.
func TestLayerDecay(t *testing.T) {
	for _, name := range []string{"adamw", "sgd", "lars", "muon"} {
		plain, decayed := firstMoves(t, name, "layer_decay: 0"), firstMoves(t, name, "layer_decay: 0.1")
		var factors []float64
		for i := range plain {
			factors = append(factors, decayed[i]/plain[i])
		}
		if math.Abs(factors[0]-0.1) > 1e-3 || factors[len(factors)-1] != 1 || !slices.IsSorted(factors) {
			t.Errorf("%s: the layers' factors are %.3f", name, factors)
		}
	}
}

// With relative rates, Adam's first step moves a layer by the root mean square of its weights, over the square root of its fan-in. A head has a fixed rate.
func TestRelativeRates(t *testing.T) {
	j, s := optimized(t, "adamw", "relative: true, weight_decay: 0")
	before := slices.Clone(s.Model.Params)
	s.Optimizer.Step(s.Model.Params, slices.Repeat([]float32{1}, len(before)), 0, 1)
	for _, p := range j.Student.Params() {
		norm := 0.0
		for _, v := range before[p.Offset:][:p.Len] {
			norm = math.Hypot(norm, float64(v))
		}
		got, want := float64(before[p.Offset]-s.Model.Params[p.Offset]), norm/math.Sqrt(float64(p.Len*max(64, p.Len/p.Shape[0])))
		if strings.HasPrefix(p.Name, "projection.") {
			want = 0.2
		}
		if got <= 0 || norm > 0 && math.Abs(got/want-1) > 1e-3 {
			t.Errorf("%s moves by %g, want %g", p.Name, got, want)
		}
	}
}

// optimized opens a job whose optimiser has some more keys.
func optimized(t *testing.T, optimizer, key string) (*setup.Job, *train.State) {
	t.Helper()
	j, err := openExample(t, "student.projection=true", "student.width=0.25", "optimizer={name: "+optimizer+", learning_rate: 1, "+key+"}")
	if err != nil {
		t.Fatal(err)
	}
	s, err := carry.FirstState(t.Context(), j)
	if err != nil {
		t.Fatal(err)
	}
	return j, s
}

// firstMoves returns how far one step on a constant gradient moves each layer's first weight.
func firstMoves(t *testing.T, optimizer, key string) (moves []float64) {
	t.Helper()
	j, s := optimized(t, optimizer, key)
	before := slices.Clone(s.Model.Params)
	s.Optimizer.Step(s.Model.Params, slices.Repeat([]float32{1}, len(before)), 0, 1)
	for _, p := range j.Student.Params() {
		if p.Kind == graph.Weight {
			moves = append(moves, float64(before[p.Offset]-s.Model.Params[p.Offset]))
		}
	}
	return moves
}

// The planner counts an optimiser's memory without making one.
func TestMomentsAreCounted(t *testing.T) {
	for _, name := range optim.Names() {
		o, err := optim.New(optim.Config{Name: name, TrustCoefficient: 1}, 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := job.Moments(name); got != len(o.Moments()) {
			t.Errorf("%s has %d moments, but %d are counted", name, len(o.Moments()), got)
		}
	}
}
