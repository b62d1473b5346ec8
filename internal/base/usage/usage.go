// Package usage marks the errors that a user can mend by asking for something else. Commands end with exit code 2 after one.
package usage

import (
	"errors"
	"fmt"
)

// Err is the mark.
var Err = errors.New("usage error")

// Mark makes err a usage error with the same message. nil stays nil.
func Mark(err error) error {
	if err == nil {
		return nil
	}
	return marked{err}
}

// Errorf formats a new usage error.
func Errorf(format string, args ...any) error { return Mark(fmt.Errorf(format, args...)) }

type marked struct{ error }

func (marked) Is(target error) bool { return target == Err }
func (m marked) Unwrap() error      { return m.error }
