package config

import (
	"context"
	"log/slog"
	"os"
	"time"
)

// Patience is how long Await waits.
const Patience = 15 * time.Second

// Await waits up to Patience for a file that another process creates on its first start, so that both can be started together. It logs the wait, and
// leaves it to the caller to report a missing file.
func Await(ctx context.Context, file string, logger *slog.Logger) {
	const often = 100 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	for said := false; ; said = true {
		if _, err := os.Stat(file); !os.IsNotExist(err) {
			return
		}
		if !said {
			logger.Warn("waiting for a file that another program creates when it starts", "file", file, "for", Patience)
		}
		select {
		case <-time.After(often):
		case <-ctx.Done():
			return
		}
	}
}
