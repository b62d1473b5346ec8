package verdict_test

import (
	"strings"
	"testing"

	"pupil/internal/evaluate/verdict"
	"pupil/internal/job/wire"
	"pupil/internal/task"
)

func TestMaps(t *testing.T) {
	score := func(v float64, images int) *task.Score {
		return &task.Score{Value: v, Margin: 0.05, Guessing: 0.2, Perfect: 1, Images: images, Text: "score"}
	}
	for _, c := range []struct {
		verdict.Maps
		state, says string
	}{
		{verdict.Maps{Task: "boxes", Student: score(0.9, 20), Calibration: task.Calibration{0.31}}, wire.StateSettled, "from a score of 0.31"},
		{verdict.Maps{Task: "boxes", Student: score(0.4, 20)}, wire.StateSettled, "saves with --yolo"},
		{verdict.Maps{Task: "boxes", Student: score(0.7, 20), Lost: 0.15}, wire.StateSettled, "lowered the score by 15.0 points"},
		{verdict.Maps{Task: "boxes", Student: score(0.6, 20), Start: score(0.7, 20)}, wire.StateSettled, "started from is better"},
		{verdict.Maps{Task: "boxes", Student: score(0.8, 20), Start: score(0.7, 20)}, wire.StateSettled, "Before training it had"},
		{verdict.Maps{Task: "masks", Student: score(0.9, 3)}, wire.StateSettled, "only a rough figure"},
		{verdict.Maps{Task: "masks", Student: score(0.22, 20)}, wire.StateUnknown, "do not show that the student beats guessing"},
		{verdict.Maps{Task: "masks", Student: score(0.1, 20)}, wire.StateFailed, "worse than guessing"},
		{verdict.Maps{Task: "masks"}, wire.StateUnknown, "not measured: no annotated image was held out"},
	} {
		if v := verdict.OfMaps(c.Maps); v.State != c.state || !strings.Contains(strings.Join(strings.Fields(v.Text()), " "), c.says) {
			t.Errorf("%s: %s; want %s and %q", v.State, v.Text(), c.state, c.says)
		}
	}
}
