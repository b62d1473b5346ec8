package student

import (
	"cmp"
	"fmt"
	"image"
)

// checkPlanes refuses an image of the standard library whose slices or strides do not fit its bounds. Some would give an answer for the wrong pixels.
func checkPlanes(img image.Image) error {
	r := img.Bounds()
	plane := func(name string, values []uint8, stride, pixel int, offset func(x, y int) int) error {
		row, all := offset(r.Max.X-1, r.Min.Y)+pixel, offset(r.Max.X-1, r.Max.Y-1)+pixel
		switch {
		case stride < row && r.Dy() > 1:
			return fmt.Errorf("the stride of its %s is %d, but a row has %d bytes", name, stride, row)
		case len(values) < all:
			return fmt.Errorf("its %s has %d bytes, but %d x %d pixels need %d", name, len(values), r.Dx(), r.Dy(), all)
		}
		return nil
	}
	switch m := img.(type) {
	case *image.YCbCr:
		return cmp.Or(plane("Y", m.Y, m.YStride, 1, m.YOffset), plane("Cb", m.Cb, m.CStride, 1, m.COffset), plane("Cr", m.Cr, m.CStride, 1, m.COffset))
	case *image.NYCbCrA:
		return cmp.Or(checkPlanes(&m.YCbCr), plane("A", m.A, m.AStride, 1, m.AOffset))
	case interface{ PixOffset(x, y int) int }:
		values, pixel := pixOf(img), m.PixOffset(r.Min.X+1, r.Min.Y)
		if values != nil {
			return plane("Pix", *values, m.PixOffset(r.Min.X, r.Min.Y+1), pixel, m.PixOffset)
		}
	}
	return nil
}

// pixOf returns the values of an image with one plane, or nil for a type that is not the standard library's.
func pixOf(img image.Image) *[]uint8 {
	switch m := img.(type) {
	case *image.RGBA:
		return &m.Pix
	case *image.NRGBA:
		return &m.Pix
	case *image.RGBA64:
		return &m.Pix
	case *image.NRGBA64:
		return &m.Pix
	case *image.Gray:
		return &m.Pix
	case *image.Gray16:
		return &m.Pix
	case *image.Alpha:
		return &m.Pix
	case *image.Alpha16:
		return &m.Pix
	case *image.CMYK:
		return &m.Pix
	case *image.Paletted:
		return &m.Pix
	}
	return nil
}
