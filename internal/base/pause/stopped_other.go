//go:build !darwin

package pause

import (
	"bytes"
	"fmt"
	"os"
)

// stopped reports whether a signal has stopped a process. Without Linux's /proc, none counts as stopped.
func stopped(pid int) bool {
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return bytes.HasPrefix(stat[bytes.LastIndexByte(stat, ')')+1:], []byte(" T")) // the state follows the program's name
}
