package augment

// resizeAndCut changes the shorter side of img to shorter and writes the centred square of that to dst [size, size,
// img.Channels], as torchvision's Resize and CenterCrop do it: the longer side is rounded down, and cut says
// where the square is. Pixels are those of resize; what is cut off counts where the filter reaches it. Only
// what the square needs is computed, however long the longer side is.
func resizeAndCut(dst []float32, size int, img *Image, shorter int, cut Cut, last finish, s *scratch) {
	square, width, height := cut.square(size, img, shorter)
	resizeWindow(dst, img, width, height, square, last, s)
}

// resizeWindow writes part r of img, as it is after a resize to width and height, to dst [r.height, r.width, img.Channels].
func resizeWindow(dst []float32, img *Image, width, height int, r rectangle, last finish, s *scratch) {
	s.columns.window(img.Width, width, r.x, r.width, course{})
	s.rows.window(img.Height, height, r.y, r.height, course{})
	c := img.Channels
	row := r.width * c
	_, start := s.rows.of(0)
	weights, end := s.rows.of(r.height - 1)
	end += len(weights)
	s.narrow = grow(s.narrow, (end-start)*row)
	for y := start; y < end; y++ {
		out, src := s.narrow[(y-start)*row:][:row], img.Pix[y*img.Width*c:][:img.Width*c]
		if c == 1 {
			s.columns.grey(out, src)
		} else {
			s.columns.rgb(out, src)
		}
	}
	for y := range r.height {
		_, first := s.rows.of(y)
		out := dst[y*row:][:row]
		s.combine(out, s.narrow[(first-start)*row:], y, last.rounded)
		last.apply(out)
	}
}

// square is what is cut from img after it has been resized to width and height.
func (cut Cut) square(size int, img *Image, shorter int) (square rectangle, width, height int) {
	width, height = shorter, shorter
	switch {
	case cut == CutSquash:
	case img.Width < img.Height:
		height = shorter * img.Height / img.Width
	default:
		width = shorter * img.Width / img.Height
	}
	left, top := roundToInt(float64(width-size)/2), roundToInt(float64(height-size)/2)
	if cut == CutFloor {
		left, top = (width-size)/2, (height-size)/2
	}
	return rectangle{left, top, size, size}, width, height
}
