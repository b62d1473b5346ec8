package system

import (
	"os"
	"runtime/debug"
)

// CollectOften keeps the garbage within so many per cent of the heap until undo is called, unless the user has set GOGC. That is for work whose heap is large, and
// mostly stays.
func CollectOften(percent int) (undo func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(before) }
}
