package setup_test

import (
	"math"
	"slices"
	"testing"

	"pupil/worker/nn"
)

// With layer_decay, the first layer moves a tenth as far as without, the projection as far, and the layers between them further and further.
func TestLayerDecay(t *testing.T) {
	for _, name := range []string{"adamw", "sgd", "lars", "muon"} {
		plain, decayed := firstMoves(t, name, "0"), firstMoves(t, name, "0.1")
		var factors []float64
		for i := range plain {
			factors = append(factors, decayed[i]/plain[i])
		}
		if math.Abs(factors[0]-0.1) > 1e-3 || factors[len(factors)-1] != 1 || !slices.IsSorted(factors) {
			t.Errorf("%s: the layers' factors are %.3f", name, factors)
		}
	}
}

// firstMoves returns how far one step on a constant gradient moves each layer's first weight.
func firstMoves(t *testing.T, optimizer, decay string) (moves []float64) {
	t.Helper()
	j, err := open(t, "student.projection=true", "student.width=0.25", "optimizer={name: "+optimizer+", learning_rate: 1, layer_decay: "+decay+"}")
	if err != nil {
		t.Fatal(err)
	}
	s, err := j.State(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	before := slices.Clone(s.Model.Params)
	s.Optimizer.Step(s.Model.Params, slices.Repeat([]float32{1}, len(before)), 0, 1)
	for _, p := range j.Student.Params() {
		if p.Kind == nn.Weight {
			moves = append(moves, float64(before[p.Offset]-s.Model.Params[p.Offset]))
		}
	}
	return moves
}
