// Package imagefile defines the size limits of image files, and rejects a large file early if its header shows that it is unusable.
package imagefile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"

	"pupil/augment"
	"pupil/augment/filetype"
	"pupil/augment/tiff"
	"pupil/internal/base/bounded"
)

// MaxBytes is the largest image that a student is given.
const MaxBytes = 256 << 20

const advice = "save it smaller, or as JPEG"

var (
	// Packed is the limit for a dataset's images. A 16-bit TIFF with augment.MaxPixels takes 384 MB.
	Packed = bounded.Limit{Bytes: 512 << 20, Kind: "an image", Advice: advice, Head: head}
	// Shown is the limit for a student's input, where the user may allow more than augment.MaxPixels.
	Shown = bounded.Limit{Bytes: MaxBytes, Kind: "an image", Advice: advice, Head: func(data []byte, whole io.ReaderAt) error {
		if err := head(data, whole); !errors.Is(err, augment.ErrTooLarge) {
			return err
		}
		return nil
	}}
)

// head returns the error that the decoder would give for this header.
func head(data []byte, whole io.ReaderAt) error {
	_, _, _, err := augment.Describe(data)
	switch {
	case err == nil, errors.Is(err, augment.ErrTooLarge):
		return err
	case bytes.HasPrefix(data, []byte("II*\x00")), bytes.HasPrefix(data, []byte("MM\x00*")): // its header may lie anywhere
		return tiffSize(whole)
	case errors.Is(err, io.ErrUnexpectedEOF), filetype.Phone(data):
		return nil
	}
	return err
}

// tiffSize refuses a TIFF of too many pixels, if its header can be reached.
func tiffSize(whole io.ReaderAt) error {
	if whole == nil {
		return nil
	}
	width, height := tiff.Size(whole)
	if height == 0 || width <= augment.MaxPixels/height {
		return nil
	}
	return fmt.Errorf("%w: %d x %d pixels; the limit is %d million: make it smaller", augment.ErrTooLarge, width, height, augment.MaxPixels/1_000_000)
}

// ReadFile reads a local image file.
func ReadFile(name string, l bounded.Limit) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return l.Read(f, info.Size())
}
