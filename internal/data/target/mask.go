package target

import (
	"bytes"
	"compress/flate"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Unknown is the value of a mask's pixels that nobody has labelled. So a mask has 255 classes at most.
const Unknown = 255

// MaxMaskSide bounds the height and width of a stored mask.
const MaxMaskSide = 2048

// Mask is the label of an image with a class for each pixel. It is stretched over the upright image, whatever their sizes.
type Mask struct {
	Width, Height int
	Classes       []string // by name, since datasets number them differently
	Pixels        []uint8  // row by row: indices of Classes, or Unknown
	Unsought      []string // classes that nobody has looked for, so that its background may be one of them
}

type storedMask struct {
	Width   int      `json:"width"`
	Height  int      `json:"height"`
	Classes []string `json:"classes"`
	Pixels  []byte   `json:"pixels"` // compressed with DEFLATE

	Unknown []string `json:"unknown,omitempty"`
}

// Encode returns the target. A mask beyond MaxMaskSide is made smaller.
func (m Mask) Encode() string {
	if longer := max(m.Width, m.Height); longer > MaxMaskSide {
		m = m.Resized(max(1, m.Width*MaxMaskSide/longer), max(1, m.Height*MaxMaskSide/longer))
	}
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.DefaultCompression) // neither the level nor a buffer can fail
	w.Write(m.Pixels)
	w.Close()
	data, _ := json.Marshal(storedMask{m.Width, m.Height, m.Classes, packed.Bytes(), m.Unsought})
	return string(data)
}

// DecodeMask reads what Mask.Encode wrote.
func DecodeMask(target string) (Mask, error) {
	var s storedMask
	if json.Unmarshal([]byte(target), &s) != nil || min(s.Width, s.Height) < 1 || max(s.Width, s.Height) > MaxMaskSide || len(s.Classes) > Unknown {
		return Mask{}, fmt.Errorf("%.80q is not a mask", target)
	}
	m := Mask{s.Width, s.Height, s.Classes, make([]uint8, s.Width*s.Height), s.Unknown}
	if _, err := io.ReadFull(flate.NewReader(bytes.NewReader(s.Pixels)), m.Pixels); err != nil {
		return Mask{}, fmt.Errorf("the mask's pixels are damaged: %w", err)
	}
	if slices.ContainsFunc(m.Pixels, func(p uint8) bool { return p != Unknown && int(p) >= len(m.Classes) }) {
		return Mask{}, errors.New("the mask has a pixel of a class that it does not name")
	}
	return m, nil
}

// Resized returns the mask at another size, with the nearest pixels.
func (m Mask) Resized(width, height int) Mask {
	out := Mask{width, height, m.Classes, make([]uint8, 0, width*height), m.Unsought}
	for y := range height {
		row := m.Pixels[(2*y+1)*m.Height/(2*height)*m.Width:]
		for x := range width {
			out.Pixels = append(out.Pixels, row[(2*x+1)*m.Width/(2*width)])
		}
	}
	return out
}

// As returns the mask with other classes, at most 255. Pixels of a class that is not among them are Unknown.
func (m Mask) As(classes []string) Mask {
	table := slices.Repeat([]uint8{Unknown}, 256)
	for i, name := range m.Classes {
		if k := slices.Index(classes, name); k >= 0 {
			table[i] = uint8(k)
		}
	}
	out := Mask{m.Width, m.Height, classes, make([]uint8, len(m.Pixels)), m.Unsought}
	for i, p := range m.Pixels {
		out.Pixels[i] = table[p]
	}
	return out
}
