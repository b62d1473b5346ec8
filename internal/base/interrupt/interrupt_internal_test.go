package interrupt

import (
	"context"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestInsisted(t *testing.T) {
	for name, c := range map[string]struct {
		first, second os.Signal
		between       time.Duration
		want          bool
	}{
		"a closed terminal":       {syscall.SIGHUP, syscall.SIGHUP, 20 * time.Millisecond, false},
		"a shell that exits late": {syscall.SIGHUP, syscall.SIGHUP, time.Minute, false},
		"Ctrl-C, then the window": {os.Interrupt, syscall.SIGHUP, 5 * time.Second, false},
		"timeout":                 {syscall.SIGTERM, syscall.SIGTERM, 0, false},
		"a wrapper":               {os.Interrupt, syscall.SIGTERM, 250 * time.Millisecond, false},
		"an impatient user":       {os.Interrupt, os.Interrupt, 2 * time.Second, true},
		"a second kill":           {syscall.SIGTERM, syscall.SIGTERM, 2 * time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
			defer cancel()
			caught, stopped := make(chan os.Signal, 1), make(chan struct{})
			go func() {
				caught <- c.first
				<-stopped
				<-time.After(c.between)
				caught <- c.second
			}()
			if got := insisted(ctx, caught, stopped); got != c.want {
				t.Errorf("%s: %v", name, got)
			}
		})
	}
}
