// Package tiff reads the TIFF variants that golang.org/x/image/tiff rejects or misreads: planar colours, CMYK, JPEG in TIFF, and extra channels. It
// leaves the rest to that package. [DecodeRaster] keeps the stored values, including floats.
//
// The format is TIFF 6.0 with its Technical Notes 2 and 3; numbers of tags are its own.
package tiff
