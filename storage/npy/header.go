// Package npy reads and writes matrices of floating-point numbers in NumPy's .npy format, versions 1.0 to 3.0 (numpy.lib.format). It never unpickles.
package npy

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"strconv"
	"strings"
)

// The limits of a matrix.
const (
	MaxRows    = 50_000_000
	MaxColumns = 1 << 16

	maxHeader = 1 << 16 // bytes
)

const magic = "\x93NUMPY"

// Named reports whether a path or URL is that of an .npy file.
func Named(address string) bool {
	if strings.Contains(address, "://") {
		address, _, _ = strings.Cut(address, "?")
	}
	return strings.EqualFold(path.Ext(address), ".npy")
}

// Header says how a file holds its matrix.
type Header struct {
	Rows, Columns int
	Fortran       bool // the file has one column after the other

	size      int // of a value, in bytes
	bigEndian bool
	offset    int64 // of the first value
}

// Encode returns the header of a matrix of little-endian float32 in C order. It has the same length for any shape.
func Encode(rows, columns int) []byte {
	const length = 128
	text := fmt.Sprintf("{'descr': '<f4', 'fortran_order': False, 'shape': (%d, %d), }", rows, columns)
	h := append([]byte(magic+"\x01\x00"), 0, 0)
	text += strings.Repeat(" ", length-len(h)-len(text)-1) + "\n"
	binary.LittleEndian.PutUint16(h[8:], uint16(len(text)))
	return append(h, text...)
}

// ReadHeader describes a file of some size, and checks that exactly the matrix follows. Dimensions of length 1 after the first are ignored.
func ReadHeader(r io.ReaderAt, size int64) (h Header, err error) {
	start := make([]byte, min(size, maxHeader))
	if _, err := io.ReadFull(io.NewSectionReader(r, 0, size), start); err != nil {
		return h, err
	}
	text, err := h.dictionary(start)
	if err != nil {
		return h, err
	}
	descr, order, shape := descrKey.FindSubmatch(text), orderKey.FindSubmatch(text), shapeKey.FindSubmatch(text)
	if descr == nil || order == nil || shape == nil {
		return h, fmt.Errorf("its header is damaged: %.100q; save it again", text)
	}
	h.Fortran = string(order[1]) == "True"
	if err := h.setType(string(descr[1])); err != nil {
		return h, err
	}
	if err := h.setShape(string(shape[1])); err != nil {
		return h, err
	}
	switch want := h.offset + int64(h.Rows)*int64(h.Columns)*int64(h.size); {
	case size < want:
		return h, fmt.Errorf("it is cut off: %d x %d values need %d bytes, and it has %d; copy or save it again", h.Rows, h.Columns, want, size)
	case size > want:
		return h, fmt.Errorf("%d bytes follow its %d x %d values; if np.save was called for each batch, save np.concatenate(batches) once instead", size-want, h.Rows, h.Columns)
	}
	return h, nil
}

// The entries of the header, which is a Python dictionary. The type of records is a list.
var (
	descrKey = regexp.MustCompile(`['"]descr['"]\s*:\s*(['"][^'"]*['"]|\[)`)
	orderKey = regexp.MustCompile(`['"]fortran_order['"]\s*:\s*(True|False)`)
	shapeKey = regexp.MustCompile(`['"]shape['"]\s*:\s*\(([^)]*)\)`)
)

// dictionary finds the header's text in the start of a file, and sets the offset.
func (h *Header) dictionary(start []byte) ([]byte, error) {
	const shortest = 12
	switch {
	case bytes.HasPrefix(start, []byte("PK\x03\x04")):
		return nil, errors.New("it is a zip archive, as np.savez and torch.save write; save one array with np.save")
	case len(start) < shortest || !bytes.HasPrefix(start, []byte(magic)):
		return nil, errors.New("it is not in NumPy's .npy format; write it with np.save")
	}
	first, length := int64(10), int64(binary.LittleEndian.Uint16(start[8:]))
	if major := start[6]; major == 2 || major == 3 {
		first, length = 12, int64(binary.LittleEndian.Uint32(start[8:]))
	} else if major != 1 {
		return nil, fmt.Errorf("it has version %d.%d of the .npy format, but only 1.0 to 3.0 are known; write it with np.save", major, start[7])
	}
	if h.offset = first + length; h.offset > int64(len(start)) {
		return nil, fmt.Errorf("its header of %d bytes is cut off or too long; copy or save it again", length)
	}
	return start[first:h.offset], nil
}

func (h *Header) setType(quoted string) error {
	descr := strings.Trim(quoted, `'"`)
	code := strings.TrimLeft(descr, "<>=|")
	h.bigEndian = strings.HasPrefix(descr, ">")
	switch h.size = map[string]int{"f2": 2, "f4": 4, "f8": 8}[code]; {
	case h.size > 0:
		return nil
	case strings.HasPrefix(code, "O"):
		return errors.New("it holds pickled Python objects, which are never loaded; save np.stack(rows).astype(np.float32)")
	case code == "[":
		return errors.New("it holds records with fields; save only the features, as a matrix of float32")
	}
	return fmt.Errorf("its values have the type %.20q, not float16, float32 or float64; convert them with .astype(np.float32)", descr)
}

func (h *Header) setShape(tuple string) error {
	var lengths []int
	for field := range strings.FieldsFuncSeq(tuple, func(r rune) bool { return r == ',' || r == ' ' }) {
		n, err := strconv.ParseUint(strings.TrimSuffix(field, "L"), 10, 31) // Python 2 wrote 3L
		if err != nil {
			return fmt.Errorf("its shape (%.60s) is damaged or too large; save it again", tuple)
		}
		lengths = append(lengths, int(n))
	}
	if len(lengths) < 2 {
		return fmt.Errorf("its shape is (%.60s), but it must be (images, features); stack the rows with np.stack", tuple)
	}
	h.Rows, h.Columns = lengths[0], 1
	for _, n := range lengths[1:] {
		if n != 1 && h.Columns != 1 {
			return fmt.Errorf("its shape is (%.60s), but it must be (images, features); pool or flatten each image's tokens or map", tuple)
		}
		h.Columns *= n
	}
	if h.Rows < 1 || h.Columns < 1 || h.Rows > MaxRows || h.Columns > MaxColumns {
		return fmt.Errorf("its shape is (%.60s), but it must have 1 to %d rows, one for each image, and 1 to %d columns", tuple, MaxRows, MaxColumns)
	}
	return nil
}
