package face

import (
	"math"

	"pupil/augment"
)

// ArcFace returns the landmarks that ArcFace, SFace and most other face networks expect, for an input of some side.
func ArcFace(side int) [5][2]float64 {
	at112 := Face{Points: [5][2]float64{{38.2946, 51.6963}, {73.5318, 51.5014}, {56.0252, 71.7366}, {41.5493, 92.3655}, {70.7299, 92.2041}}}
	return at112.Scaled(float64(side) / 112).Points
}

// Align cuts a face out of an image, as a square with the image's channels. It takes the rotation, scale and shift that bring the face's points closest
// to the landmarks, which are in the square's pixels. What lies outside the image is black.
//
// Pixels are interpolated bilinearly, as by OpenCV's alignCrop. Where the face shrinks by 2 or more, each is the mean of a grid of such samples.
func Align(img *augment.Image, f Face, landmarks [5][2]float64, side int) *augment.Image {
	const mostSamples = 64 // along each side of a pixel
	out := &augment.Image{Width: side, Height: side, Channels: img.Channels, Pix: make([]uint8, side*side*img.Channels)}
	back := fit(f.Points, landmarks).inverse()
	step := math.Sqrt(back.squaredScale())
	if !(step < 1<<16 && math.Abs(back.x) < 1<<30 && math.Abs(back.y) < 1<<30) { // the points coincide, or are no numbers
		return out
	}
	n := min(max(1, int(step)), mostSamples)
	a, b := fixed(back.a/float64(n)), fixed(back.b/float64(n)) // from one sample to the next
	corner := (1/float64(n) - 1) / 2
	left, top := back.apply(corner, corner)
	x0, y0, whole := fixed(left), fixed(top), int64(n*n)<<(2*weightBits)
	for row := range side {
		for column := range side {
			var sum [3]int64
			for v := int64(row * n); v < int64((row+1)*n); v++ {
				for u := int64(column * n); u < int64((column+1)*n); u++ {
					sample(&sum, img, x0+a*u-b*v, y0+b*u+a*v)
				}
			}
			for c := range img.Channels {
				out.Pix[(row*side+column)*img.Channels+c] = uint8((sum[c] + whole/2) / whole)
			}
		}
	}
	return out
}

// Places and weights are integers with so many binary digits after the point, so that all processors give the same pixels.
const (
	placeBits  = 28
	weightBits = 12
)

func fixed(v float64) int64 { return int64(math.RoundToEven(v * (1 << placeBits))) }

// sample adds the value at a place, at which the centres of pixels are whole numbers.
func sample(sum *[3]int64, img *augment.Image, x, y int64) {
	const one = 1 << weightBits
	right, below := x>>(placeBits-weightBits)&(one-1), y>>(placeBits-weightBits)&(one-1)
	for dy, high := range [2]int64{one - below, below} {
		row := y>>placeBits + int64(dy)
		for dx, wide := range [2]int64{one - right, right} {
			if column := x>>placeBits + int64(dx); uint64(row) < uint64(img.Height) && uint64(column) < uint64(img.Width) {
				for c, v := range img.Pix[(int(row)*img.Width+int(column))*img.Channels:][:img.Channels] {
					sum[c] += high * wide * int64(v)
				}
			}
		}
	}
}

// similarity takes (u, v) to (a u - b v + x, b u + a v + y).
type similarity struct{ a, b, x, y float64 }

func (s similarity) apply(u, v float64) (x, y float64) {
	return float64(s.a*u) - float64(s.b*v) + s.x, float64(s.b*u) + float64(s.a*v) + s.y
}

func (s similarity) squaredScale() float64 { return float64(s.a*s.a) + float64(s.b*s.b) }

func (s similarity) inverse() similarity {
	back := similarity{a: s.a / s.squaredScale(), b: -s.b / s.squaredScale()}
	back.x, back.y = back.apply(-s.x, -s.y)
	return back
}

// fit is the similarity with the least squared error. With the points as complex numbers p and q less their means, a + ib = Σ conj(p) q / Σ |p|².
func fit(from, to [5][2]float64) (s similarity) {
	fromX, fromY := mean(from)
	toX, toY := mean(to)
	var spread float64
	for i := range from {
		px, py, qx, qy := from[i][0]-fromX, from[i][1]-fromY, to[i][0]-toX, to[i][1]-toY
		s.a += float64(px*qx) + float64(py*qy)
		s.b += float64(px*qy) - float64(py*qx)
		spread += float64(px*px) + float64(py*py)
	}
	s.a, s.b = s.a/spread, s.b/spread
	x, y := s.apply(fromX, fromY)
	s.x, s.y = toX-x, toY-y
	return s
}

func mean(points [5][2]float64) (x, y float64) {
	for _, p := range points {
		x, y = x+p[0], y+p[1]
	}
	return x / 5, y / 5
}
