package carry

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v7"

	"pupil/internal/base/sleep"
	"pupil/internal/base/system"
)

// fullWait replaces lastWait when the disk is full. An outage passes by itself, but space appears only if someone is watching.
const fullWait = 45 * time.Second

// announceWait says that a run has nothing left to do but save something, and returns how long that is tried. The coordinator knows the notice by its
// first two words, and frees the workers sooner if another run needs them.
func announceWait(notice func(string), what string, err error) time.Duration {
	if system.DiskFull(err) {
		notice(fmt.Sprintf("cannot save %s, because the disk is full; free some space within %s, or the run fails: %v", what, fullWait, err))
		return fullWait
	}
	notice(fmt.Sprintf("cannot save %s; trying again for up to %s: %v", what, lastWait, err))
	return lastWait
}

// persist repeats a run's last write until it succeeds, or the announced time is over.
func persist(ctx context.Context, notice func(string), what string, write func() error) error {
	err := write()
	if err == nil || ctx.Err() != nil {
		return err
	}
	until := time.Now().Add(announceWait(notice, what, err))
	for pauses := sleep.Doubling(firstPause, mostPause); err != nil && time.Now().Before(until); {
		if ended := sleep.For(ctx, nextPause(pauses, err)); ended != nil {
			return errors.Join(err, ended)
		}
		err = write()
	}
	return err
}

// nextPause doubles the pause after a failure. It stays short for a full disk, so that freed space is noticed in time.
func nextPause(pauses backoff.BackOff, err error) time.Duration {
	if system.DiskFull(err) {
		return min(pauses.NextBackOff(), 2*firstPause)
	}
	return pauses.NextBackOff()
}
