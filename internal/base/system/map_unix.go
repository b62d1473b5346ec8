//go:build unix

package system

import (
	"fmt"
	"math"
	"os"
	"syscall"
)

// Map maps a whole file into memory. The mapping stays valid after the file is closed or removed.
func Map(f *os.File) (data []byte, release func() error, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	none := func() error { return nil }
	if info.Size() == 0 {
		return nil, none, nil
	}
	if info.Size() > math.MaxInt {
		return nil, nil, fmt.Errorf("%s: %d bytes exceed this machine's address space", f.Name(), info.Size())
	}
	data, err = syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ, syscall.MAP_SHARED)
	if err != nil {
		return nil, nil, &os.PathError{Op: "map", Path: f.Name(), Err: err}
	}
	return data, func() error { return syscall.Munmap(data) }, nil
}
