package verdict_test

import (
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
)

func TestTheWorstClassLeads(t *testing.T) {
	good := wire.Recall{Class: "good", Right: 86, Of: 90}
	for want, other := range map[string]wire.Recall{
		"It misses 51% of defective (27 of 53 images), and most often takes them for good.": {Class: "defective", Right: 26, Of: 53},
		"slightly weaker": {Class: "defective", Right: 43, Of: 53},
		"two images":      {Class: "defective", Of: 2},
	} {
		worst := verdict.Worst([]wire.Recall{good, other})
		if (worst != nil) != (other.Right == 26) {
			t.Errorf("%s: %+v", want, worst)
		}
		v := verdict.Of(verdict.Figures{
			Spec: spec(t), Classifier: wire.Classifier{Images: 143, Accuracy: new(0.78), Worst: worst},
			Confused: []wire.Confusion{{Class: "defective", TakenFor: "good", Images: 27, Of: 53}},
		})
		if worst != nil && (v.Caveats[0] != want || v.Brief[0] != want) {
			t.Errorf("the caveats are %q, and the findings %q", v.Caveats, v.Brief)
		}
	}
}
