package augment

import fast "pupil/augment/jpeg"

// DecodeAtLeast is Decode for small images of large ones: a JPEG is made smaller by 2, 4 or 8 while it is read, as long as its shorter side keeps
// so many pixels. A fine texture may turn into a moiré, so networks get a Draft instead.
// Deep values that would be hard to see are stretched from black to white.
func DecodeAtLeast(data []byte, channels, side int) (*Image, error) {
	if f, width, height := describeJPEG(data); reduction(width, height, side) > 1 {
		if m, ok := fast.DecodeReduced(data, reduction(width, height, side)); ok {
			return (*Image)(m).Convert(channels).upright(f.orientation(data)), nil
		}
	}
	m, _, err := Interpolated.decode(data, channels, toneMap{Background: Grey, under: midGrey, own: true}, 0)
	return m, err
}

// Thumbnails returns what DecodeAtLeast gives in grey for each of some sides, and they may share their pixels. It reads the usual JPEG only once, and then
// also passes all its rows to a function: in RGB, at full size, and not yet upright. passed says whether it has.
func Thumbnails(data []byte, row func(rgb []uint8), sides ...int) (grey []*Image, passed bool, err error) {
	const most = 1 << 22 // pixels, beyond which it is better not to hold them all
	f, width, height := describeJPEG(data)
	if width > 0 && width <= most/height {
		factors := make([]int, len(sides))
		for i, side := range sides {
			factors[i] = reduction(width, height, side)
		}
		if all, ok := fast.DecodeSizes(data, row, factors...); ok {
			for _, m := range all {
				grey = append(grey, (*Image)(m).Convert(1).upright(f.orientation(data)))
			}
			return grey, true, nil
		}
	}
	var m *Image
	for _, side := range sides {
		if m == nil || width > 0 { // other formats have one size
			if m, err = DecodeAtLeast(data, 1, side); err != nil {
				return nil, false, err
			}
		}
		grey = append(grey, m)
	}
	return grey, false, nil
}

// describeJPEG returns zeros for anything but a JPEG that Decode would try.
func describeJPEG(data []byte) (f format, width, height int) {
	if f, err := sniff(data); err == nil && f.name == "JPEG" {
		if _, width, height, err := Describe(data); err == nil {
			return f, width, height
		}
	}
	return format{}, 0, 0
}

// reduction is the largest of the factors 8, 4, 2 and 1 that leaves the shorter side so many pixels.
func reduction(width, height, side int) int {
	factor := 8
	for factor > 1 && min(width, height) < factor*max(1, side) {
		factor /= 2
	}
	return factor
}
