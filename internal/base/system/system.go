// Package system hides the differences between operating systems: paths, files and locks, processes, and resource usage.
package system

import "errors"

// ErrLocked is the reason for a lock that another process has.
var ErrLocked = errors.New("another process has locked it")
