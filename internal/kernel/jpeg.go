package kernel

// The functions here are the arithmetic of a JPEG decoder. Every implementation gives the samples of libjpeg.

// InverseDCT writes the 8 x 8 samples of a block of dequantised coefficients to dst, whose rows are stride apart. The block is used up.
func InverseDCT(block *[64]int32, dst []uint8, stride int) {
	checkLen("InverseDCT", "a row", stride, 8)
	checkLen("InverseDCT", "dst", len(dst), 7*stride+8)
	inverseDCT(block, dst, stride)
}

// DoubleChroma writes the two pixels between each two neighbouring samples of a plane of half the width and height. A pixel takes 3/4 of the
// nearer and 1/4 of the farther row, and the same of the columns.
func DoubleChroma(out, near, far []uint8) {
	checkLen("DoubleChroma", "near", len(near), 1)
	checkLen("DoubleChroma", "far", len(far), len(near))
	checkLen("DoubleChroma", "out", len(out), 2*(len(near)-1))
	doubleChroma(out, near, far)
}

// FromYCbCr writes a row of RGB, [pixels, 3].
func FromYCbCr(dst, luma, cb, cr []uint8) {
	checkLen("FromYCbCr", "cb or cr", min(len(cb), len(cr)), len(luma))
	checkLen("FromYCbCr", "dst", len(dst), 3*len(luma))
	fromYCbCr(dst, luma, cb, cr)
}
