package archive

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/flate"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"path"
	"strings"
	"unicode/utf8"

	"pupil/internal/base/bounded"
)

// IsZip says whether a file that begins so is a zip archive.
func IsZip(head []byte) bool {
	return bytes.HasPrefix(head, []byte("PK\x03\x04")) || bytes.HasPrefix(head, []byte("PK\x05\x06"))
}

// File is a file of a zip archive.
type File struct {
	Name string // with slashes, without a leading one
	Size int64  // of the content
	Sum  uint32 // CRC-32 of the content

	entry *zip.File
}

// Zip lists the files of a zip archive of size bytes, without its folders. Names that are not UTF-8 keep their bytes.
func Zip(r io.ReaderAt, size int64) ([]File, error) {
	z, err := zip.NewReader(r, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("it is not a complete zip archive: %w", err)
	}
	var files []File
	for _, f := range z.File {
		if err := bounded.Name(f.Name); err != nil {
			return nil, err
		}
		name := unicodePath(f)
		if utf8.ValidString(name) || !strings.Contains(name, "/") { // In Asian encodings, a backslash may be half of a letter.
			name = strings.ReplaceAll(name, `\`, "/")
		}
		name = path.Clean("/" + name)[1:]
		if name == "" || f.FileInfo().IsDir() {
			continue
		}
		files = append(files, File{name, int64(min(f.UncompressedSize64, 1<<62)), f.CRC32, f})
	}
	return files, nil
}

// unicodePath is a file's name in UTF-8 where Info-ZIP's extra field has it (APPNOTE.TXT, 4.6.9), and else as it is stored. The field has a
// version and the CRC-32 of the stored name, which reports whether a program has renamed the file since.
func unicodePath(f *zip.File) string {
	const id, head = 0x7075, 5
	for extra := f.Extra; len(extra) >= 4; {
		tag, size := binary.LittleEndian.Uint16(extra), int(binary.LittleEndian.Uint16(extra[2:]))
		if extra = extra[4:]; size > len(extra) {
			break
		}
		field := extra[:size]
		if tag == id && size > head && field[0] == 1 && binary.LittleEndian.Uint32(field[1:]) == crc32.ChecksumIEEE([]byte(f.Name)) &&
			utf8.Valid(field[head:]) && bounded.Name(string(field[head:])) == nil {
			return string(field[head:])
		}
		extra = extra[size:]
	}
	return f.Name
}

// Methods of compression, by their numbers in the format's definition (APPNOTE.TXT, 4.4.5).
const (
	methodBzip2 = 12
	methodZstd  = 93
	methodXZ    = 95
)

// Open reads the file's content, in one piece, from the archive: section gives length bytes of it from offset.
func (f File) Open(section func(offset, length int64) (io.ReadCloser, error)) (io.ReadCloser, error) {
	if f.entry.Flags&1 != 0 {
		return nil, errors.New("it is password-protected; unpack the archive first")
	}
	offset, err := f.entry.DataOffset()
	if err != nil {
		return nil, err
	}
	packed, err := section(offset, int64(min(f.entry.CompressedSize64, 1<<62)))
	if err != nil {
		return nil, err
	}
	var content io.Reader
	switch f.entry.Method {
	case zip.Store:
		content = packed
	case zip.Deflate:
		content = flate.NewReader(packed)
	case methodBzip2:
		content = bzip2.NewReader(packed)
	case methodZstd:
		content, err = openZstd(packed)
	case methodXZ:
		content, err = openXZ(bufio.NewReader(packed))
	default:
		err = fmt.Errorf("it uses the unsupported zip compression method %d; unpack the archive first", f.entry.Method)
	}
	if err != nil {
		return nil, errors.Join(err, packed.Close())
	}
	return &checked{content, packed, crc32.NewIEEE(), f.Sum, f.Size}, nil
}

// checked is a content whose sum is compared at its end, and that is no longer than the archive says.
type checked struct {
	io.Reader
	io.Closer
	hash hash.Hash32
	want uint32
	left int64 // bytes
}

func (c *checked) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.hash.Write(p[:n])
	if c.left -= int64(n); c.left < 0 {
		return 0, errors.New("it is longer than the archive says: the archive is damaged")
	}
	if errors.Is(err, io.EOF) && c.hash.Sum32() != c.want {
		return n, errors.New("its checksum does not match: the archive is damaged")
	}
	return n, err
}
