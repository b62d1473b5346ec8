package system

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Clone makes a new file that shares another's blocks until either is changed (a reflink). It fails where the file system cannot do that.
func Clone(from, to string) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	clone, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err = unix.IoctlFileClone(int(clone.Fd()), int(source.Fd())); err == nil {
		err = clone.Sync()
	}
	if err = errors.Join(err, clone.Close()); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	return nil
}
