package gallery

import (
	"fmt"
	"runtime/debug"
)

// fault is a panic about memory whose file has become shorter: somebody has written over a gallery instead of replacing it.
type fault interface {
	error
	Addr() uintptr
}

// mapped does what reads a mapped file, on this goroutine and those of divide, and makes a fault an error: a server outlives it.
func mapped(do func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		r := recover()
		if _, ok := r.(fault); ok {
			err = fmt.Errorf("%w: its file was overwritten while being read; write a new file and rename it instead", ErrGallery)
		} else if r != nil {
			panic(r)
		}
	}()
	return do()
}

// panicked is what a goroutine of divide has ended with.
type panicked struct{ value any }

func (p panicked) again() { panic(p.value) }
