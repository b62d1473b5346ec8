package carry

import (
	"cmp"
	"context"
	"time"

	"pupil/internal/base/sleep"
	"pupil/internal/kernel"
)

// useKernel selects a run's kernel class, and keeps it selected until release is called. A run that names none gets the worker's own.
//
// The selection is global, and training and extraction have a goroutine each. A switch therefore waits until the other one has returned, which it
// soon does: a worker has one order at a time. It polls, because its own order may be the one that is withdrawn.
func (t *Trainer) useKernel(ctx context.Context, class string) (release func(), err error) {
	class = cmp.Or(class, t.BestKernel)
	for err == nil {
		t.computing.RLock()
		if t.BestKernel == "" || kernel.Class() == class {
			return t.computing.RUnlock, nil
		}
		t.computing.RUnlock()
		if ctx.Err() == nil && t.computing.TryLock() {
			err = t.switchKernel(class)
			t.computing.Unlock()
		} else {
			err = sleep.For(ctx, 10*time.Millisecond)
		}
	}
	return nil, err
}

// switchKernel first closes what is open: it may compute in the background, and its packed weights and features belong to the old class.
func (t *Trainer) switchKernel(class string) error {
	t.closeRun()
	t.closeExtraction()
	t.teachers.Clear()
	t.Logger.Info("switching kernels", "class", class)
	if class == t.BestKernel {
		return kernel.Select("auto") // the fastest implementation of that class
	}
	return kernel.Select(class)
}
