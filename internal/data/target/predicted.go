package target

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"regexp"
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

// YOLO's format has no room for a comment. So the file's first coordinate goes on after its six decimals with the ten digits of the file's checksum, which
// move the box by less than a millionth of the image. Any edit breaks that, and so does a labelling tool that saves the file again.
var firstCoordinate = regexp.MustCompile(`^(\d+ -?\d+\.\d{6})(\d{10})?`)

// MarkPredictedBoxes marks a file in YOLO's format as a model's. An empty one stays empty.
func MarkPredictedBoxes(file []byte) []byte {
	return firstCoordinate.ReplaceAll(file, fmt.Appendf(nil, "${1}%010d", crc32.ChecksumIEEE(bytes.Join(bytes.Fields(file), []byte(" ")))))
}

// ArePredictedBoxes reports whether a file has that mark, and so nobody has corrected it.
func ArePredictedBoxes(file []byte) bool {
	m := firstCoordinate.FindSubmatch(file)
	return m != nil && m[2] != nil && bytes.Equal(file, MarkPredictedBoxes(slices.Concat(m[1], file[len(m[0]):])))
}
