package imagefile

import (
	"context"
	"errors"
	"fmt"

	"pupil/storage"
)

// Refusal says why an image is not packed.
type Refusal struct {
	Origin string `json:"origin"`
	Reason string `json:"reason"`
}

// ErrImage means that one image cannot be packed. The others may be fine.
var ErrImage = errors.New("cannot pack image")

// errUnreadable marks a read error that affects only one image.
var errUnreadable = fmt.Errorf("%w: it cannot be read", ErrImage)

// Unreadable wraps an error in errUnreadable, unless another try may succeed. An image must not be left out for that.
func Unreadable(err error) error {
	if errors.Is(err, storage.ErrUnavailable) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return readError{err}
}

type readError struct{ reason error }

func (e readError) Error() string { return fmt.Sprintf("%v: %v", errUnreadable, e.reason) }

func (e readError) Unwrap() []error { return []error{errUnreadable, e.reason} }

// Reason describes a read error without mentioning packing.
func Reason(err error) error {
	if e, ok := errors.AsType[readError](err); ok {
		return e.reason
	}
	return err
}
