package sheet

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/png"
	"io"
	"slices"
)

const (
	header = 33                      // bytes of a PNG's signature and its first chunk
	mark   = "tEXtSoftware\x00Pupil" // the type and the data of the second
)

// encode writes a sheet as a PNG that Is recognises.
func encode(w io.Writer, m image.Image) error {
	var file bytes.Buffer
	if err := png.Encode(&file, m); err != nil {
		return err
	}
	chunk := append(binary.BigEndian.AppendUint32(nil, uint32(len(mark)-4)), mark...)
	chunk = binary.BigEndian.AppendUint32(chunk, crc32.ChecksumIEEE([]byte(mark)))
	_, err := w.Write(slices.Insert(file.Bytes(), header, chunk...))
	return err
}

// Is reports whether a file starts like one of Write or WriteGrid, and so can be drawn again.
func Is(start []byte) bool { return bytes.HasPrefix(start[min(len(start), header+4):], []byte(mark)) }
