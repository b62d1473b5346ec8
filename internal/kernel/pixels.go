package kernel

import "slices"

// The functions here change the pixels of a view, [pixels, 3] with values from 0 to 1. Every implementation gives the same bits.

// Brighten multiplies values by a factor of 0 or more, and cuts them at 1.
func Brighten(v []float32, factor float32) { brighten(v, factor) }

// Contrast moves values away from a mean by a share of their distance, or with a negative share towards it, and cuts them to [0, 1].
func Contrast(v []float32, mean, share float32) { contrast(v, mean, share) }

// Saturate is Contrast with each pixel's own Grey for the mean.
func Saturate(v []float32, share float32) { saturate(v, share) }

// TurnHue turns colours about the grey axis of the HSV hexagon, by -1 to 1 turns, and leaves their value and saturation.
func TurnHue(v []float32, turns float32) { turnHue(v, 6*float64(turns)) }

// Normalize computes (x - mean) * inverse, by channel.
func Normalize(v []float32, mean, inverse *[3]float32) { normalize(v, mean, inverse) }

// CombineRows writes out = sum_k weights[k] * row k of src, whose rows have out's length. The sum runs in the order of the rows, of which
// there is one at least.
func CombineRows(out, src, weights []float32) {
	checkLen("CombineRows", "weights", len(weights), 1)
	checkLen("CombineRows", "src", len(src), len(weights)*len(out))
	combineRows(out, src, len(out), weights)
}

// AppendHalved appends the means of the blocks of 2 x 2 pixels of some images, [n, size, size, channels], whose size is even.
func AppendHalved(to, images []float32, size, channels int) []float32 {
	to = slices.Grow(to, len(images)/4)
	for row := size * channels; len(images) > 0; images = images[2*row:] {
		to = to[:len(to)+row/2]
		halveRows(to[len(to)-row/2:], images[:row], images[row:2*row], channels)
	}
	return to
}

// ResampleBits is how many binary digits the weights of ResampleRow have after the point, as in PIL.
const ResampleBits = 22

// ResampleRow changes the width of a row of pixels from 0 to 255. Pixel i of out is the sum of taps pixels of src from first[i] on, times
// weights [len(first), taps], rounded, clipped to 0..255 and divided by 255. first is not empty, and sorted either way.
func ResampleRow(out []float32, src []uint8, first, weights []int32, taps int) {
	checkLen("ResampleRow", "a filter", taps, 1)
	checkLen("ResampleRow", "out", len(out), 3*len(first))
	checkLen("ResampleRow", "weights", len(weights), taps*len(first))
	checkLen("ResampleRow", "src", len(src), 3*(int(max(first[0], first[len(first)-1]))+taps))
	resampleRow(out, src, first, weights, taps)
}

// Grey is the brightness that the eye sees, with the weights of ITU-R BT.601 as torchvision has them.
func Grey(r, g, b float32) float32 {
	return float32(0.2989*r) + float32(0.587*g) + float32(0.114*b)
}
