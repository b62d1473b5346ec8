package verdict_test

import (
	"strings"
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/task"
)

func TestScores(t *testing.T) {
	miss := func(v float64) *task.Score {
		return &task.Score{Value: v, Margin: 0.05, Guessing: 0.5, Text: "mean error"}
	}
	mAP := func(v float64) *task.Score {
		return &task.Score{Value: v, Margin: 0.05, Guessing: 0.3, Perfect: 1, Text: "mAP"}
	}
	for _, c := range []struct {
		verdict.Scores
		state, says string
	}{
		{verdict.Scores{Student: miss(0.2), Teacher: miss(0.4), Plot: "run/predicted.svg"}, wire.StateSettled, "run/predicted.svg shows"},
		{verdict.Scores{Student: miss(0.4), Teacher: miss(0.2)}, wire.StateLearning, "not caught up"},
		{verdict.Scores{Student: miss(0.47)}, wire.StateUnknown, "do not show that the student beats guessing"},
		{verdict.Scores{Student: miss(0.6)}, wire.StateFailed, "worse than guessing"},
		{verdict.Scores{Student: mAP(0.9), Teacher: mAP(0.93), MeasuredStep: 7}, wire.StateSettled, "after step 7"},
		{verdict.Scores{Student: mAP(0.2)}, wire.StateFailed, "worse than guessing"},
		{verdict.Scores{Teacher: mAP(0.9), CrossValidated: true}, wire.StateUnknown, "By cross-validation, the teacher's mAP."},
		{verdict.Scores{CrossValidated: true}, wire.StateUnknown, "neither measured nor calibrated"},
	} {
		if v := verdict.OfScores(c.Scores); v.State != c.state || !strings.Contains(v.Text(), c.says) {
			t.Errorf("want %s and %q; got %s:\n%s", c.state, c.says, v.State, v.Text())
		}
	}
}
