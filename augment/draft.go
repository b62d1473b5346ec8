package augment

import fast "pupil/augment/jpeg"

// Draft returns a JPEG at a half or a quarter of its size, in a fraction of the time of Decode, if that leaves enough pixels for a filter to reduce its shorter
// side to so many. The reduction of the draft then differs from that of the whole image by about a twentieth of a texture's contrast at most, which is also what
// the bilinear filter lets through of textures that are too fine. It returns nil for any other image, and for one that only Decode can read or refuse.
func Draft(data []byte, channels, side int) *Image {
	const spare = 2.5 // pixels of the draft for each of the reduction, each way
	f, width, height := describeJPEG(data)
	if factor := min(4, reduction(width, height, int(spare*float64(side)))); factor > 1 {
		if m, ok := fast.DecodeDraft(data, factor); ok {
			return (*Image)(m).Convert(channels).upright(f.orientation(data))
		}
	}
	return nil
}
