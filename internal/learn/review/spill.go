package review

import (
	"fmt"
	"runtime"
	"sync/atomic"

	"pupil/internal/base/system"
	"pupil/internal/data/duplicate"
)

// Spill keeps the thumbnails of a large collection in a temporary file, since they would take most of its memory. It is safe for concurrent use, and the
// file goes when it is collected. A nil Spill leaves thumbnails in memory.
type Spill struct {
	file   *system.Scratch
	end    atomic.Int64
	failed atomic.Pointer[error]
}

// NewSpill returns nil if no file can be made.
func NewSpill() *Spill {
	file, err := system.NewScratch("pupil-thumbnails-*")
	if err != nil {
		return nil
	}
	s := &Spill{file: file}
	runtime.AddCleanup(s, func(file *system.Scratch) { _ = file.Close() }, file)
	return s
}

// Take moves an image's thumbnail into the file, if there is room.
func (s *Spill) Take(p *Pixels) {
	if s == nil || p == nil {
		return
	}
	size := int64(len(p.thumb))
	at := s.end.Add(size) - size
	if _, err := s.file.WriteAt(p.thumb[:], at); err == nil {
		p.thumb, p.spill, p.at = nil, s, at
	}
}

// Err reports a thumbnail that could not be read back. A review that used it is not valid.
func (s *Spill) Err() error {
	if s == nil || s.failed.Load() == nil {
		return nil
	}
	return fmt.Errorf("read a temporary file: %w", *s.failed.Load())
}

func (p *Pixels) thumbnail() (t duplicate.Thumbnail) {
	t.Aspect = p.aspect
	if p.thumb != nil {
		t.Pix = *p.thumb
	} else if _, err := p.spill.file.ReadAt(t.Pix[:], p.at); err != nil {
		p.spill.failed.Store(new(err))
	}
	return t
}
