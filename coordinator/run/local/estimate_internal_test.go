package local

import (
	"testing"
	"time"

	"pupil/internal/job/wire"
)

func TestEstimateLeavesOutPauses(t *testing.T) {
	const hour = 3600
	var e Estimate
	for _, c := range []struct {
		name       string
		seconds    float64
		sincePause time.Duration
		want       time.Duration // for the ten steps that are left
	}{
		{"a first step that spans a pause", hour, time.Second, 10 * time.Second},
		{"a usual step", 1, 2 * time.Second, 10 * time.Second},
		{"a later step that spans a pause", hour, time.Second / 2, 10 * time.Second},
		{"a slow step", 11, time.Minute, 20 * time.Second},
	} {
		if _, left := e.add(wire.Report{Step: 1, Total: 11, Seconds: c.seconds}, c.sincePause); left.Round(time.Second) != c.want {
			t.Errorf("after %s, %s are left; want %s", c.name, left, c.want)
		}
	}
}
