package system

import "golang.org/x/sys/unix"

// Clone makes a new file that shares another's blocks until either is changed (a reflink). It fails where the file system cannot do that.
func Clone(from, to string) error { return unix.Clonefile(from, to, unix.CLONE_NOOWNERCOPY) }
