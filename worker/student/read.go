package student

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"io"
	"io/fs"
	"slices"

	"pupil/augment"
	"pupil/internal/base/bounded"
	"pupil/internal/data/heif"
	"pupil/internal/data/imagefile"
)

// Decoded lets an image take the place of a file, in a batch or for its features. It reads as a PPM, or as a PNG without compression.
func Decoded(img image.Image) io.Reader { return &decoded{img: img} }

type decoded struct {
	img  image.Image
	file io.Reader // made by the first Read
}

func (d *decoded) Read(p []byte) (int, error) {
	if d.file == nil {
		data, err := encode(d.img, augment.MaxPixels)
		if err != nil {
			return 0, unusable(err)
		}
		d.file = bytes.NewReader(data)
	}
	return d.file.Read(p)
}

// encode returns a file of an image with a limited number of pixels. So transparency and 16 bits are treated as in any file.
func encode(img image.Image, most int) (_ []byte, err error) {
	defer survive(&err) // as from a nil pointer, a colour that the palette lacks, or a type of the caller's
	if img == nil || img.Bounds().Empty() {
		return nil, errors.New("it has no pixels")
	}
	size := img.Bounds().Size()
	if size.X > most/size.Y {
		return nil, fmt.Errorf("%w: %d x %d pixels; make it smaller", augment.ErrTooLarge, size.X, size.Y)
	}
	if err := checkPlanes(img); err != nil {
		return nil, err
	}
	switch img.ColorModel() {
	case color.YCbCrModel, color.NYCbCrAModel, color.CMYKModel: // The encoder of PNG would give these 16 bits.
		rgba := image.NewRGBA(img.Bounds())
		draw.Draw(rgba, rgba.Rect, img, rgba.Rect.Min, draw.Src)
		img = rgba
	}
	if nrgba, ok := img.(*image.NRGBA); ok && nrgba.Opaque() {
		return ppm((*image.RGBA)(nrgba)), nil
	}
	if rgba, ok := img.(*image.RGBA); ok && rgba.Opaque() {
		return ppm(rgba), nil
	}
	var file bytes.Buffer
	err = (&png.Encoder{CompressionLevel: png.NoCompression}).Encode(&file, img)
	return file.Bytes(), err
}

// ppm returns the file of an opaque image that is quickest to write and to read.
func ppm(img *image.RGBA) []byte {
	size := img.Rect.Size()
	file := slices.Grow(fmt.Appendf(nil, "P6 %d %d 255\n", size.X, size.Y), 3*size.X*size.Y)
	for y := range size.Y {
		for row := img.Pix[y*img.Stride:][:4*size.X]; len(row) >= 4; row = row[4:] {
			file = append(file, row[0], row[1], row[2])
		}
	}
	return file
}

// read returns an image's bytes, in a format that the decoders know.
func (m *Model) read(ctx context.Context, file io.Reader) (data []byte, err error) {
	defer survive(&err)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	switch file := file.(type) {
	case nil:
		return nil, errors.New("the image's reader is nil")
	case *decoded:
		data, err = encode(file.img, m.network.MaxPixels)
		return data, unusable(err)
	}
	if size := sizeOf(file); size >= 0 {
		data, err = imagefile.Shown.Read(file, size)
	} else {
		data, err = readStream(ctx, file)
	}
	if err == nil {
		data, err = heif.Convert(ctx, data)
	}
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case bounded.Refused(err), errors.Is(err, heif.ErrImage):
		return nil, unusable(err)
	case err != nil:
		return nil, fmt.Errorf("read the image: %w", err)
	}
	return data, nil
}

// survive turns a panic into an error, when it is deferred. An image or a reader may be used in a goroutine of this package, where no caller could recover.
func survive(err *error) {
	if reason := recover(); reason != nil {
		*err = fmt.Errorf("reading it has panicked: %v", reason)
	}
}

// sizeOf returns the size of what is in memory or in a regular file, and -1 for a stream.
func sizeOf(file io.Reader) int64 {
	switch file := file.(type) {
	case interface{ Len() int }:
		return int64(file.Len())
	case fs.File:
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			return info.Size()
		}
	}
	return -1
}

// readStream reads from a source that may block. When ctx ends, it leaves the Read that is under way to its goroutine, which then begins no other.
func readStream(ctx context.Context, stream io.Reader) ([]byte, error) {
	type result struct {
		data []byte
		err  error
	}
	done := make(chan result, 1)
	go func() {
		data, err := imagefile.Shown.Read(readFunc(func(p []byte) (_ int, err error) {
			defer survive(&err)
			if err := ctx.Err(); err != nil {
				return 0, err
			}
			return stream.Read(p)
		}), -1)
		done <- result{data, err}
	}()
	select {
	case r := <-done:
		return r.data, r.err
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

type readFunc func(p []byte) (int, error)

func (read readFunc) Read(p []byte) (int, error) { return read(p) }
