// Package bounded reads users' files within size limits, and rejects larger ones before allocating memory for them.
package bounded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// ErrTooLarge means that a file is beyond a limit.
var ErrTooLarge = errors.New("the file is too large")

// ErrHead means that a file's header shows it to be unusable.
var ErrHead = errors.New("the rest of the file is not read")

// Refused reports whether an error concerns a file's content rather than a failure to read it.
func Refused(err error) bool { return errors.Is(err, ErrTooLarge) || errors.Is(err, ErrHead) }

// Limit restricts one kind of file.
type Limit struct {
	Bytes  int64  // at most
	Kind   string // for people: "an image"
	Advice string // what to do with a larger one

	// Head, if not nil, checks the first megabyte of a large file. whole is nil unless the file allows random access.
	Head func(head []byte, whole io.ReaderAt) error
}

const (
	piece = 1 << 20
	small = 8 * piece // a file that is read without a look at its head
)

// Check refuses a size beyond the limit.
func (l Limit) Check(size int64) error {
	if size <= l.Bytes {
		return nil
	}
	return l.refuse(fmt.Sprint((size-1)>>20 + 1))
}

func (l Limit) refuse(megabytes string) error {
	return fmt.Errorf("%w: it has %s MB, but the limit for %s is %d; %s", ErrTooLarge, megabytes, l.Kind, l.Bytes>>20, l.Advice)
}

// Read reads a whole file of the declared size, which is -1 if unknown. It allocates the file's size, or twice that if the size is unknown. A refused file
// costs at most the limit.
func (l Limit) Read(r io.Reader, size int64) ([]byte, error) {
	if err := l.Check(size); err != nil {
		return nil, err
	}
	var pieces [][]byte
	next := size + 1 // one more, to meet the end
	if size < 0 || size > small {
		next = piece
	}
	for total := int64(0); ; next = piece {
		data, ended, err := fill(r, make([]byte, 0, next))
		if err == nil && !ended && total == 0 && next == piece {
			if err = l.head(data, r); err == nil && size > small {
				data, ended, err = fill(r, append(make([]byte, 0, size+1), data...))
			}
		}
		pieces, total = append(pieces, data), total+int64(len(data))
		switch {
		case err != nil:
			return nil, err
		case total > l.Bytes:
			return nil, l.refuse(fmt.Sprint("more than ", l.Bytes>>20))
		case ended && len(pieces) == 1:
			return data, nil
		case ended:
			return bytes.Join(pieces, nil), nil
		}
	}
}

func (l Limit) head(data []byte, r io.Reader) error {
	if l.Head == nil {
		return nil
	}
	whole, _ := r.(io.ReaderAt)
	if err := l.Head(data, whole); err != nil {
		return badHead{err}
	}
	return nil
}

// badHead matches ErrHead, but prints only its cause.
type badHead struct{ error }

func (b badHead) Unwrap() []error { return []error{ErrHead, b.error} }

// fill appends to data until its capacity is used or r ends. Unlike io.ReadFull it distinguishes the end from a reader's own io.ErrUnexpectedEOF.
func fill(r io.Reader, data []byte) (_ []byte, ended bool, err error) {
	for len(data) < cap(data) && err == nil {
		var n int
		n, err = r.Read(data[len(data):cap(data)])
		data = data[:len(data)+n]
	}
	if errors.Is(err, io.EOF) {
		return data, true, nil
	}
	return data, false, err
}

// Rest is io.ReadAll without a copy where r is a *bytes.Buffer.
func Rest(r io.Reader) ([]byte, error) {
	if b, ok := r.(*bytes.Buffer); ok {
		return b.Next(b.Len()), nil
	}
	return io.ReadAll(r)
}

// Growth rejects decompression bombs. It allows any expansion up to 64 MB, a factor of 500 up to 1 GB, and a factor of 50 beyond that.
func Growth(packed, unpacked int64) error {
	if unpacked <= 64<<20 || unpacked <= 1<<30 && unpacked/500 <= packed || unpacked/50 <= packed {
		return nil
	}
	return fmt.Errorf("%w: %d kB of it unpack to %d MB, which is implausible for images; if that is correct, unpack it first",
		ErrTooLarge, (packed+1023)>>10, unpacked>>20)
}

// longestName is the longest path that Linux takes, in bytes.
const longestName = 4096

// Name rejects an archive entry whose name no real file could have.
func Name(name string) error {
	if len(name) <= longestName {
		return nil
	}
	return fmt.Errorf("the path %.40q... in it has %d bytes, but the limit is %d; repack it with fewer nested folders", name, len(name), longestName)
}
