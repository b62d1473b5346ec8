package system

import (
	"os"
	"runtime/debug"
)

// CollectOften keeps the garbage within a quarter of the heap until undo is called, unless the user has set GOGC. That is for work whose heap is large, and
// mostly stays.
func CollectOften() (undo func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(25)
	return func() { debug.SetGCPercent(before) }
}
