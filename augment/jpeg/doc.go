// Package jpeg decodes 8-bit, Huffman-coded JPEG files in less than half the time of image/jpeg. Decode handles the common case: one scan, grey or
// YCbCr, with the chroma at full or half resolution. DecodeScans handles progressive files, RGB, CMYK, YCCK and other subsampling. Damaged files and
// other variants are left to image/jpeg, whose pixels differ from PIL's by up to 5 of 255, and by more at colour edges.
//
// The pixels are those of libjpeg and libjpeg-turbo with their default settings, bit for bit, and so those that PIL and
// torchvision see: the accurate integer transform ("islow"), chroma interpolated with a triangle filter ("fancy
// upsampling") and the same rounding of the conversion to RGB. Everything is integer arithmetic.
//
// The format is ITU-T T.81; sections and figures in comments are its own.
package jpeg
