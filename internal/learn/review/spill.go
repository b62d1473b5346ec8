package review

import (
	"context"
	"fmt"
	"runtime"
	"sync/atomic"
	"unsafe"

	"pupil/internal/base/parallel"
	"pupil/internal/base/system"
	"pupil/internal/data/duplicate"
	"pupil/internal/kernel/vector"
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

// matrix returns the rows that fill writes over zeros, from any thread. They lie in the file, if there is room.
func (s *Spill) matrix(ctx context.Context, rows, width, threads int, fill func(to []float32, i int)) (vector.Rows, error) {
	if s != nil {
		size := int64(4 * width)
		start := s.end.Add(int64(rows)*size) - int64(rows)*size
		var full atomic.Bool
		err := parallel.ForContext(ctx, rows, threads, func(i int) {
			row := make([]float32, width)
			fill(row, i)
			if _, err := s.file.WriteAt(asBytes(row), start+int64(i)*size); err != nil {
				full.Store(true)
			}
		})
		if !full.Load() {
			return vector.Rows{Len: rows, Width: width, Read: func(to []float32, i int) { s.read(asBytes(to[:width]), start+int64(i)*size) }}, err
		}
	}
	values := make([]float32, rows*width)
	return vector.Flat(values, width), parallel.ForContext(ctx, rows, threads, func(i int) { fill(values[i*width:][:width], i) })
}

func asBytes(values []float32) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(values))), 4*len(values))
}

func (s *Spill) read(to []byte, at int64) {
	if _, err := s.file.ReadAt(to, at); err != nil {
		s.failed.Store(new(err))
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
	} else {
		p.spill.read(t.Pix[:], p.at)
	}
	return t
}
