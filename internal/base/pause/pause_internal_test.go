package pause

import (
	"testing"
	"time"
)

func TestClock(t *testing.T) {
	now := time.Unix(1e9, 0)
	began, c := now, clock{read: now}
	for i, x := range []struct {
		gap    time.Duration
		halted bool
		want   time.Duration
	}{
		{time.Second, false, time.Second},
		{time.Hour, false, time.Second},
		{time.Second, false, 2 * time.Second},
		{time.Second, true, 2 * time.Second},
		{16 * time.Second, false, 2 * time.Second},
		{time.Second, false, 3 * time.Second},
	} {
		now, c.halted = now.Add(x.gap), x.halted
		if got := c.at(now).Sub(began); got != x.want {
			t.Errorf("reading %d is %s, want %s", i, got, x.want)
		}
	}
	if unwatched := (clock{}); !unwatched.at(began).Equal(began) || !unwatched.at(now).Equal(now) {
		t.Error("a clock that nobody watches has found a pause")
	}
}
