package target

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
)

// headerEnd is the length of a PNG's signature and its first chunk.
const headerEnd = 33

// mark is an empty private chunk. Its name declares it unsafe to copy, so an editor that changes the pixels must drop it.
var mark = binary.BigEndian.AppendUint32([]byte("\x00\x00\x00\x00puPL"), crc32.ChecksumIEEE([]byte("puPL")))

// MarkPredicted marks a PNG as a mask that a model has made.
func MarkPredicted(file []byte) []byte { return slices.Insert(file, headerEnd, mark...) }

// IsPredicted reports whether a file has that mark, and so nobody has corrected it.
func IsPredicted(file []byte) bool {
	return len(file) > headerEnd && bytes.HasPrefix(file[headerEnd:], mark)
}
