package system

import (
	"io"
	"os"
)

// Map reads the whole file, because Windows cannot replace or remove a mapped one.
func Map(f *os.File) (data []byte, release func() error, err error) {
	info, err := f.Stat()
	if err != nil {
		return nil, nil, err
	}
	data = make([]byte, info.Size())
	_, err = io.ReadFull(io.NewSectionReader(f, 0, info.Size()), data)
	return data, func() error { return nil }, err
}
