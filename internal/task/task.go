// Package task has what the coordinator's long commands share with whoever shows them: their progress, and the errors that are the user's to mend.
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
