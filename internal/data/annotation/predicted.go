package annotation

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"

	"pupil/internal/data/target"
)

const formatPredicted = "pupil predict"

// parsePredicted reads the lines of pupil predict --json for boxes.
func parsePredicted(data []byte, where string) (*document, error) {
	doc, line := &document{format: formatPredicted}, 0
	for text := range bytes.Lines(data) {
		var image struct {
			Name  string
			Boxes []struct {
				Class string
				Score *numeric
				Box   target.Rect // in pixels of the upright image
			}
		}
		if line++; len(bytes.TrimSpace(text)) == 0 {
			continue
		} else if err := json.Unmarshal(text, &image); err != nil {
			return nil, fmt.Errorf("line %d: %w; correct it", line, err)
		}
		d := &drawing{image: image.Name, where: atLine(where, line), predicted: true}
		for _, b := range image.Boxes {
			d.add(shape{class: className(b.Class), box: b.Box, score: b.Score}, d.where, nil)
		}
		doc.drawings = append(doc.drawings, d)
	}
	return doc, nil
}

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
