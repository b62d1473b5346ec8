package serve

import (
	"testing"
	"time"

	"pupil/internal/model"
)

func TestTeacherAdmits(t *testing.T) {
	for _, c := range []struct {
		pending int64
		left    time.Duration
		want    string
	}{
		{1, time.Millisecond, ""}, // a worker is idle
		{2, 2 * time.Second, ""},
		{4, 2 * time.Second, overflowTimeout},
		{5, time.Hour, ""},
		{6, time.Hour, overflowFull},
	} {
		two := &teacher{engines: make([]*model.Consultant, 2), queue: make(chan *referral, 6)}
		two.pending.Store(c.pending)
		two.pace.Store(int64(time.Second))
		if got := two.admit(c.left); got != c.want || (two.pending.Load() > c.pending) != (got == "") {
			t.Errorf("%+v: %q, and %d are pending", c, got, two.pending.Load())
		}
	}
}
