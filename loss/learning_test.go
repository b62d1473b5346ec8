package loss_test

import (
	"testing"

	"pupil/internal/tools/testsweep"
	"pupil/loss"
)

// enough is what a student reaches with settings that docs/loss.md recommends: share of the teacher's mutual information, and of the samples.
const enough = 0.95

// TestLearning: with every joint, posterior and start that is recommended, a student reaches 95% of the teacher's mutual information on held-out
// samples, with the teacher's classes in the teacher's order, for each of three seeds. Purity is there because information alone hides two
// classes that have merged.
func TestLearning(t *testing.T) {
	for _, joint := range testsweep.Every(2, []string{loss.JointProduct, loss.JointSymmetric}) {
		for _, posterior := range []string{loss.PosteriorConditional, loss.PosteriorSample, loss.PosteriorMixture} {
			for name, start := range map[string]loss.Start{
				"falling": loss.DefaultConfig(loss.PriorMutualInformation).Start, "held 1": {KL: 1, Hold: true}, "held 3": {KL: 3, Hold: true},
			} {
				t.Run(joint+"/"+posterior+"/"+name, func(t *testing.T) {
					t.Parallel()
					c := loss.DefaultConfig(loss.PriorMutualInformation)
					c.Joint, c.Posterior, c.Start = joint, posterior, start
					for _, l := range testsweep.Every(3, lessons()) {
						if o := l.teach(t, c, l.classes); !(o.share >= enough && o.purity >= enough && o.order >= enough) {
							t.Errorf("seed %d: %+v; want %v or more of each", l.seed, o, enough)
						}
					}
				})
			}
		}
	}
}

// TestOverClustering: with twice the teacher's classes a cold start loses none of them, in an order of its own.
func TestOverClustering(t *testing.T) {
	for _, l := range lessons() {
		if o := l.teach(t, mutualOf(loss.UpdateNatural, 1), 2*l.classes); !(o.share >= enough && o.purity >= enough) {
			t.Errorf("seed %d: %+v; want %v or more of share and purity", l.seed, o, enough)
		}
	}
}
