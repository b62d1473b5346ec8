package disk

import (
	"fmt"
	"syscall"

	"pupil/internal/base/plural"
	"pupil/internal/base/system"
)

// CheckRoom returns an error if a folder's disk has no room for so many more bytes. The folder need not exist. system.DiskFull recognises the error.
func CheckRoom(folder string, bytes int64) error {
	space := system.SpaceAt(folder)
	if injected("room", folder) == nil && !space.Lacks(bytes) {
		return nil
	}
	return noRoom(fmt.Sprintf("%s are needed in %s, whose disk has only %s free", plural.Bytes(bytes), folder, plural.Bytes(space.Free)))
}

// CheckSpare is CheckRoom for a file that only saves time, and so must leave room for those that matter.
func CheckSpare(folder string, bytes int64) error {
	return CheckRoom(folder, bytes+system.SpaceAt(folder).Reserve())
}

type noRoom string

func (e noRoom) Error() string { return string(e) }
func (noRoom) Unwrap() error   { return syscall.ENOSPC }
