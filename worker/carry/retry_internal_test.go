package carry

import (
	"errors"
	"log/slog"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A full disk is tried often, so that freed space is used at once, and given up sooner than an outage.
func TestRetryOnAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := func(freed time.Duration) (time.Duration, error) {
			began := time.Now()
			err := retry(t.Context(), storeTime, func(error) bool { return true }, slog.New(slog.DiscardHandler), "failed", func() error {
				if time.Since(began) < freed {
					return syscall.ENOSPC
				}
				return nil
			})
			return time.Since(began), err
		}
		if took, err := full(32 * time.Second); err != nil || took > 34*time.Second {
			t.Errorf("space that was freed after 32s was used after %s: %v", took, err)
		}
		took, err := full(time.Hour)
		if !errors.Is(err, syscall.ENOSPC) || took > fullWait || !strings.Contains(refusal(err), "disk is full; free some space within 45s") {
			t.Errorf("gave up after %s: %s", took, refusal(err))
		}
	})
}
