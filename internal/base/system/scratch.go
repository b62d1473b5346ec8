package system

import (
	"errors"
	"os"
	"runtime"
)

// Scratch is a temporary file that is removed on Close. Except on Windows, it also disappears when the process ends.
type Scratch struct{ *os.File }

// NewScratch creates an empty Scratch. pattern is as for os.CreateTemp.
func NewScratch(pattern string) (*Scratch, error) {
	f, err := os.CreateTemp("", pattern)
	if err != nil {
		return nil, err
	}
	if runtime.GOOS == "windows" { // which keeps the names of open files
		return &Scratch{f}, nil
	}
	if err := os.Remove(f.Name()); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Scratch{f}, nil
}

// Close removes the file.
func (s *Scratch) Close() error {
	err := s.File.Close()
	if runtime.GOOS == "windows" {
		err = errors.Join(err, os.Remove(s.Name()))
	}
	return err
}
