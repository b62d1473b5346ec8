// Package system hides the differences between operating systems: paths, files and locks, processes, and resource usage.
package system

import "errors"

// ErrLocked means that another process holds a lock.
var ErrLocked = errors.New("another process has locked it")
