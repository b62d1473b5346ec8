package control

import (
	"testing"
	"time"
)

func TestPulse(t *testing.T) {
	const away = "s3://bucket/runs/a does not answer"
	step := func(n int, usual time.Duration, outage string) sign {
		return sign{position: n, usual: usual, missing: "no step", worker: "w0", outage: outage}
	}
	var p pulse
	for _, c := range []struct {
		second     int64
		sign       sign
		why, event string
	}{
		{0, step(1, time.Second, ""), "", ""},
		{30, step(1, time.Second, ""), "", ""},
		{31, step(1, time.Minute, ""), "no step since 00:00:00 UTC", ""},
		{32, step(2, time.Minute, ""), "", ""},
		{600, step(2, time.Minute, ""), "", ""}, // slow steps get more time
		{601, step(3, time.Second, away), away, away},
		{700, step(3, time.Second, away), away, ""},
		{701, step(3, time.Second, ""), "", "the storage answers again"},
		{702, step(4, 0, ""), "", ""},
		{9000, step(4, 0, ""), "", ""}, // after the last step, none is due
	} {
		if event := p.take(time.Unix(c.second, 0), c.sign); p.why != c.why || event.Text != c.event {
			t.Errorf("after %d s, the status is %q and the event %q; want %q and %q", c.second, p.why, event.Text, c.why, c.event)
		}
	}
}
