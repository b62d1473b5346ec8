package jpeg

// ycc says whether the first three components are Y, Cb and Cr, as libjpeg takes it from what came before the first scan.
func (d *decoder) ycc() bool {
	switch {
	case len(d.components) == 3 && d.jfif:
		return true
	case d.adobe != unmarked:
		return d.adobe != 0
	}
	return len(d.components) == 3 && !d.named("RGB")
}

// named says whether the components have these letters for numbers.
func (d *decoder) named(letters string) bool {
	for i := range d.components {
		if d.components[i].id != letters[i] {
			return false
		}
	}
	return true
}

// join writes one row of three colours that are stored as they are.
func join(dst, red, green, blue []uint8) {
	for x := range red {
		dst[3*x], dst[3*x+1], dst[3*x+2] = red[x], green[x], blue[x]
	}
}

// ink makes RGB of a row of CMYK: each colour is darkened by the black. Files have all four inverted, as Adobe writes them: 255 is no ink.
// Those that were YCbCr (YCCK) come as ink, not inverted.
func ink(dst, black []uint8, ycc bool) {
	for x, k := range black {
		for i, v := range dst[3*x:][:3] {
			if ycc {
				v = ^v
			}
			dst[3*x+i] = uint8((uint32(v)*uint32(k) + 127) / 255)
		}
	}
}
