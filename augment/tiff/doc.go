// Package tiff reads TIFF files of the kinds that golang.org/x/image/tiff refuses or misreads: colours in planes of their own, CMYK, JPEG
// in TIFF, and channels beside the colours. It leaves the rest to that. [DecodeRaster] keeps the stored values, floats included.
//
// The format is TIFF 6.0 with its Technical Notes 2 and 3; numbers of tags are its own.
package tiff
