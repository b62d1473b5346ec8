package archive

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"

	"pupil/internal/base/bounded"
)

// window is the largest dictionary of a compressed file: xz -9 has 64 MB. It bounds the memory that a file can claim.
const window = 1 << 27

// formats are the kinds of compression, by the first bytes.
var formats = []struct {
	magic string
	open  func(r *bufio.Reader) (io.Reader, error)
}{
	{"\x1f\x8b", func(r *bufio.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
	{"BZh", func(r *bufio.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
	{"\xfd7zXZ\x00", openXZ},
	{"\x28\xb5\x2f\xfd", func(r *bufio.Reader) (io.Reader, error) { return openZstd(r) }},
}

// Compressed says whether a file that begins so is one that Unpack unpacks.
func Compressed(head []byte) bool {
	for _, f := range formats {
		if bytes.HasPrefix(head, []byte(f.magic)) {
			return true
		}
	}
	return false
}

// Unpack returns the content of a file that is compressed with gzip, bzip2, xz or zstd, and of any other the file as it is. Reading
// fails once the content has grown by more than images do.
func Unpack(r io.Reader) (io.Reader, error) {
	packed := &counter{Reader: r}
	in := bufio.NewReader(packed)
	head, err := in.Peek(6)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	for _, f := range formats {
		if bytes.HasPrefix(head, []byte(f.magic)) {
			content, err := f.open(in)
			if err != nil {
				return nil, err
			}
			return &growing{counter{Reader: content}, packed}, nil
		}
	}
	return in, nil
}

// counter counts what was read.
type counter struct {
	io.Reader
	n int64
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.n += int64(n)
	return n, err
}

// growing is the content of a compressed file.
type growing struct {
	content counter
	packed  *counter
}

func (g *growing) Read(p []byte) (int, error) {
	if err := bounded.Growth(g.packed.n, g.content.n); err != nil {
		return 0, err
	}
	return g.content.Read(p)
}

// openZstd decodes in the goroutine that reads, so that there is nothing to close.
func openZstd(r io.Reader) (io.Reader, error) {
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(window))
}

// openXZ refuses a dictionary that the library would get memory for at once.
func openXZ(r *bufio.Reader) (io.Reader, error) {
	head, err := r.Peek(64)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if size := dictionary(head); size > window {
		return nil, fmt.Errorf("it is compressed with a dictionary of %d MB, but the limit is %d: compress it again", size>>20, window>>20)
	}
	return xz.NewReader(r)
}

// dictionary is the size of the dictionary that the first block of an xz file names: after the stream's header of 12 bytes come the
// size of the block's, its flags, two sizes where the flags say so, and the filter LZMA2 (0x21) with one byte of properties.
func dictionary(head []byte) uint64 {
	if len(head) < 14 {
		return 0
	}
	at := 14
	for flag := byte(0x40); flag != 0; flag <<= 1 {
		if head[13]&flag == 0 {
			continue
		}
		for at < len(head) && head[at]&0x80 != 0 {
			at++
		}
		at++
	}
	if at+3 > len(head) || head[at] != 0x21 || head[at+1] != 1 {
		return 0 // of another filter, which the library refuses
	}
	bits := head[at+2]
	if bits >= 40 {
		return 1<<32 - 1
	}
	return uint64(2|bits&1) << (bits/2 + 11)
}
