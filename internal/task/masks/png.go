package masks

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"image"
	"image/png"
	"slices"

	"pupil/internal/task/overlay"
)

// headerEnd is the length of a PNG's signature and its first chunk.
const headerEnd = 33

// mark is an empty private chunk. Its name declares it unsafe to copy, so an editor that changes the pixels must drop it.
var mark = binary.BigEndian.AppendUint32([]byte("\x00\x00\x00\x00puPL"), crc32.ChecksumIEEE([]byte("puPL")))

// PNG returns the mask with a class's index as each pixel, and a palette.
func (p Prediction) PNG() ([]byte, error) {
	m, palette := p.Mask, overlay.Palette(p.Mask.Classes)
	for len(palette) <= 16 { // with fewer colours, pixels would be packed into less than a byte
		palette = append(palette, overlay.Colour(len(palette)))
	}
	var file bytes.Buffer
	if err := png.Encode(&file, &image.Paletted{Pix: m.Pixels, Stride: m.Width, Rect: image.Rect(0, 0, m.Width, m.Height), Palette: palette}); err != nil {
		return nil, err
	}
	return slices.Insert(file.Bytes(), headerEnd, mark...), nil
}

// Predicted reports whether a file was made by Prediction.PNG, and nobody has corrected it since.
func Predicted(file []byte) bool {
	return len(file) > headerEnd && bytes.HasPrefix(file[headerEnd:], mark)
}
