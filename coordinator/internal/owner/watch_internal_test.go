package owner

import (
	"testing"
	"testing/synctest"
	"time"
)

// The clock is synctest's, so nothing really waits.
func TestWatchCountsSlowReadsButNoFreeze(t *testing.T) {
	for read, want := range map[time.Duration]int{0: 41, time.Second / 4: 21, time.Hour: 11} {
		synctest.Test(t, func(t *testing.T) {
			reads := 0
			err := new(Claim).watch(t.Context(), func() (Mark, error) {
				reads++
				time.Sleep(read)
				return Mark{Beat: "same"}, ErrTaken
			})
			if err != nil || reads != want {
				t.Errorf("if a read takes %v, the mark lapses after %d, want %d; error %v", read, reads, want, err)
			}
		})
	}
}
