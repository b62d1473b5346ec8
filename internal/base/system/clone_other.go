//go:build !linux && !darwin

package system

import "errors"

// Clone makes a reflink on Linux and macOS.
func Clone(_, _ string) error { return errors.ErrUnsupported }
