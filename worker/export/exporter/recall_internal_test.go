package exporter

import (
	"testing"

	"pupil/internal/task/comparison"
)

func TestRecallKept(t *testing.T) {
	reached := func(found int, alarms float64) comparison.Reached {
		return comparison.Reached{Wanted: 0.9, Count: 200, Recall: float64(found) / 200, FalseAlarms: &alarms}
	}
	for name, c := range map[string]struct {
		file comparison.Reached
		kept bool
	}{
		"the same":                {reached(190, 0.3), true},
		"a quarter of the misses": {reached(185, 0.25), true},
		"more of them":            {reached(184, 0.25), false},
		"a few more alarms":       {reached(192, 0.34), true},
		"it flags everything":     {reached(200, 1), false},
	} {
		if (Recall{File: c.file, Model: reached(190, 0.3)}).kept() != c.kept {
			t.Error(name)
		}
	}
}
