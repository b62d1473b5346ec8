//go:build slow && !race

package shrinker_test

import (
	"math"
	"testing"

	"pupil/coordinator/plan/shrinker"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model/inference"
	"pupil/internal/net/nn"
	"pupil/internal/tools/testbucket"
	"pupil/internal/tools/teststudent"
)

// TestCutStart: the cut opens as the same architecture, with its norms. With all weights it has the network's features, and with fewer it is that much smaller.
func TestCutStart(t *testing.T) {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	images, classes := t.TempDir(), []string{"apple", "banana", "grape", "lime"}
	teststudent.Pack(t, images, classes, teststudent.Series(0, 50, classes...)...)
	d, err := dataset.Open(t.Context(), testbucket.Folder(t, images))
	check(err)
	for _, architecture := range []string{"mobilenet_v3_large", "resnet18"} {
		whole, folder := teststudent.Small(t, architecture, 3), t.TempDir()
		for i := range whole.State.Buffers { // The norms must not be the identity.
			whole.State.Buffers[i] = 0.9*whole.State.Buffers[i] + float32(i%5)/50
		}
		check(nn.SaveFolder(t.Context(), testbucket.Folder(t, folder), whole.Network, whole.State, whole.Config, nil))
		s, err := shrinker.SurveyStart(t.Context(), folder, d, nil)
		check(err)
		for _, share := range []float64{1, 0.5} {
			saved := t.TempDir()
			check(s.Save(t.Context(), share, testbucket.Folder(t, saved)))
			cut, err := inference.Open(t.Context(), saved)
			check(err)
			kept := float64(len(cut.State.Params)) / float64(len(whole.State.Params))
			if cut.Config.Architecture != architecture || len(cut.State.Buffers) == 0 || math.Abs(kept-share) > 0.05 {
				t.Errorf("a cut of %s to %v is a %s with %v of the weights", architecture, share, cut.Config.Architecture, kept)
			}
			image := teststudent.Fruit(t, "plum", 1)
			if got, want := teststudent.Features(t, cut, image), teststudent.Features(t, whole, image); share == 1 {
				if ratio := vector.Dot(got, want) / max(vector.Dot(got, got), vector.Dot(want, want)); !(ratio > 0.9999) {
					t.Errorf("all weights of %s give other features: %v", architecture, ratio)
				}
			}
		}
	}
}
