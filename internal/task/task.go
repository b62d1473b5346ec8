// Package task defines what the coordinator's long-running commands pass to their user interface: progress and usage errors.
package task

import "errors"

// Progress shows how far something has come. Its calls come one after the other.
type Progress interface {
	Set(done, total int)
	Close()
}

// ErrUsage marks errors of what the user asked for. Test for it with errors.Is.
var ErrUsage = errors.New("usage error")

// Usage makes an error an ErrUsage, with the same message.
func Usage(err error) error { return usage{err} }

type usage struct{ error }

func (usage) Is(target error) bool { return target == ErrUsage }
func (u usage) Unwrap() error      { return u.error }
