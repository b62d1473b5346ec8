package main

import (
	"math"
	"testing"
)

func TestShares(t *testing.T) {
	const rule = "\n-----------+-------------------------------------------------------\n"
	s := classify("File: worker\nType: cpu" + rule +
		"     1.60s   pupil/internal/kernel.adamWAVX2\n             pupil/internal/kernel.(*Workspace).together\n             pupil/worker/train.(*lane).step" + rule +
		"     300ms   runtime.memmove\n             pupil/worker/train.(*lane).step" + rule +
		"     100ms   hash/crc32.update\n             pupil/worker/train.(*Trainer).vote" + rule)
	for k, want := range (shares{divided: 0.8, perLane: 0.15, serial: 0.05}) {
		if math.Abs(s[k]-want) > 1e-9 {
			t.Errorf("kind %d has %g, want %g", k, s[k], want)
		}
	}
	if got, want := s.speedup(64, 3, 8), 1/(0.05+0.15/3+0.8/8); math.Abs(got-want) > 1e-9 {
		t.Errorf("the speedup is %g, want %g", got, want)
	}
}
