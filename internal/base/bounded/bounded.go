// Package bounded reads users' files within size limits, and rejects larger ones before allocating memory for them.
package bounded

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// ErrTooLarge says that a file is beyond a limit. Test for it with errors.Is.
var ErrTooLarge = errors.New("the file is too large")

// ErrHead says that the beginning of a file shows that it is of no use. Test for it with errors.Is.
var ErrHead = errors.New("the rest of the file is not read")

// Refused says whether an error is about the content of one file, and not about reading it.
func Refused(err error) bool { return errors.Is(err, ErrTooLarge) || errors.Is(err, ErrHead) }

// Limit is what a kind of file may be.
type Limit struct {
	Bytes  int64  // at most
	Kind   string // for people: "an image"
	Advice string // what to do with a larger one

	// Head says what is wrong with a large file, by its first megabyte; it may be nil. whole is nil unless the file can be read at any place.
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

// Read returns all of a file that is said to have size bytes, -1 if that is not known. It takes the file's size in memory, and twice that
// where it is not known; a refusal takes the limit at most.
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

// badHead is ErrHead in the words of its reason.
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

// Growth refuses content that has grown by more than images do when they are unpacked: a forged file of a few megabytes must fill neither
// the memory nor a disk. Up to 64 MB all is taken, up to 1 GB a factor of 500, and beyond that one of 50.
func Growth(packed, unpacked int64) error {
	if unpacked <= 64<<20 || unpacked <= 1<<30 && unpacked/500 <= packed || unpacked/50 <= packed {
		return nil
	}
	return fmt.Errorf("%w: %d kB of it unpack to %d MB, which is implausible for images; if that is correct, unpack it first",
		ErrTooLarge, (packed+1023)>>10, unpacked>>20)
}

// longestName is the longest path that Linux takes, in bytes.
const longestName = 4096

// Name refuses a name in an archive that no file has.
func Name(name string) error {
	if len(name) <= longestName {
		return nil
	}
	return fmt.Errorf("the path %.40q... in it has %d bytes, but the limit is %d; repack it with fewer nested folders", name, len(name), longestName)
}
