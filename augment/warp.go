package augment

// MaxWarp is the strongest warp. From 0.5 on, one could fold an image over.
const MaxWarp = 0.45

// course is how a view runs through its part of an image, along one axis. The zero value runs evenly from the start to the end.
type course struct {
	mirror bool
	warp   warp
}

// warp stretches some parts of an axis and squeezes others. Its ends stay, so it hides nothing. The place u of a view, from 0 to 1, shows the place
// u + a u (1 - u) + b u (1 - u) (1 - 2u) of the image: a moves the middle, and b stretches it against both ends.
type warp struct{ a, b float64 }

// drawWarps returns a warp for the columns and one for the rows, whose coefficients are uniform up to a limit.
func drawWarps(limit float64, key Key) (columns, rows warp) {
	s := key.stream(opWarp)
	return warp{s.Uniform(-limit, limit), s.Uniform(-limit, limit)}, warp{s.Uniform(-limit, limit), s.Uniform(-limit, limit)}
}

// source returns the place of the image that a place of the view shows.
func (w warp) source(u float64) float64 {
	return u + float64(float64(u*(1-u))*(w.a+float64(w.b*(1-float64(2*u)))))
}

// place is the inverse of source. Beyond the ends, it moves nothing.
func (w warp) place(source float64) float64 {
	if w == (warp{}) || source < 0 || source > 1 {
		return source
	}
	low, high := 0.0, 1.0
	for range 30 {
		if middle := (low + high) / 2; w.source(middle) < source {
			low = middle
		} else {
			high = middle
		}
	}
	return (low + high) / 2
}

// locate returns where a place of the image's part appears in the view. Both count from the centre, in shares of the side.
func (c course) locate(x float64) float64 {
	if c.warp != (warp{}) {
		x = c.warp.place(x+0.5) - 0.5
	}
	if c.mirror {
		return -x
	}
	return x
}

// after is a course that follows another. Two warps together could fold the image, so only the later one counts.
func (c course) after(first course) course {
	if c.mirror = c.mirror != first.mirror; c.warp == (warp{}) {
		c.warp = first.warp
	}
	return c
}
