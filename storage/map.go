package storage

import (
	"context"
	"errors"
	"fmt"
	"io"

	"pupil/internal/base/system"
)

// Mapper is what the reader of a Get can be as well: a file of this machine.
type Mapper interface {
	// Map is system.Map of the whole file.
	Map() (data []byte, release func() error, err error)
}

// Map gives a whole object as memory that takes no room of the program's own: a file is mapped, and anything else becomes a file
// first, which is gone when its memory is. The data must not be changed, nor read after release. A file that somebody writes over
// in place, instead of replacing it, changes the data; one that becomes shorter ends programs that read on.
func Map(ctx context.Context, b Bucket, key string) (data []byte, release func() error, err error) {
	r, err := b.Get(ctx, key, 0, -1)
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if m, ok := r.(Mapper); ok {
		data, release, err = m.Map()
	} else {
		data, release, err = mapCopy(r)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("read %s/%s: %w", b.URL(), key, err)
	}
	return data, release, nil
}

func mapCopy(r io.Reader) (data []byte, release func() error, err error) {
	f, err := system.NewScratch("pupil-*")
	if err != nil {
		return nil, nil, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := io.Copy(f, r); err != nil {
		return nil, nil, err
	}
	return system.Map(f.File)
}
