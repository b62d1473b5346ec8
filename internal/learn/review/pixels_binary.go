package review

import (
	"encoding/binary"

	"pupil/internal/data/duplicate"
)

// storedPixels is Pixels in a form that encoding/binary takes.
type storedPixels struct {
	Thumb       duplicate.Thumbnail
	Side        int32
	Dark, Light uint8
	Sharpness   float64
}

// AppendBinary implements [encoding.BinaryAppender].
func (p *Pixels) AppendBinary(to []byte) ([]byte, error) {
	return binary.Append(to, binary.LittleEndian, storedPixels{p.thumbnail(), p.side, p.dark, p.light, p.sharpness})
}

// UnmarshalBinary implements [encoding.BinaryUnmarshaler].
func (p *Pixels) UnmarshalBinary(data []byte) error {
	var s storedPixels
	_, err := binary.Decode(data, binary.LittleEndian, &s)
	*p = Pixels{thumb: new(s.Thumb.Pix), aspect: s.Thumb.Aspect, side: s.Side, dark: s.Dark, light: s.Light, sharpness: s.Sharpness}
	return err
}

// Aspect is the image's width divided by its height.
func (p *Pixels) Aspect() float32 { return p.aspect }
