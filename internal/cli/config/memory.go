package config

import (
	"context"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"sync"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
)

// mindMemory makes the collector keep garbage within the memory of the machine or container. Until stop is called, it warns once if that is nearly used up.
func mindMemory(ctx context.Context, messages io.Writer) (stop func()) {
	if limit := system.UsableMemory(); limit > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(limit / 4 * 3)
	}
	ctx, cancel := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() {
		if limit := system.AwaitShortage(ctx); limit > 0 {
			fmt.Fprintf(messages, "warning: the %s of memory that this machine or container allows are nearly used up; if the command is killed, it ran "+
				"out of memory, and needs more or a smaller model\n", plural.Bytes(limit))
		}
	})
	return func() {
		cancel()
		watch.Wait()
	}
}
