package encode

import (
	"image"

	"pupil/internal/net/graph"
)

// Scaling is how a file takes its input, such as a camera's frame, to the size at which its network has learned. Runtimes interpolate between only four
// pixels, which aliases. So the file interpolates to the nearest multiple of the network's size, and then takes the mean of each block of pixels.
type Scaling struct {
	From, Via graph.Shape // of the file's input, and after the interpolation
	Block     int         // its side in pixels; 0: the file's input is the network's
}

// Scale returns the Scaling from frames of some size to a graph's input. The zero size stands for that input's.
func Scale(frame image.Point, g *graph.Graph) Scaling {
	to := g.Values[0]
	if frame == (image.Point{}) || frame == image.Pt(to.W, to.H) {
		return Scaling{From: to}
	}
	block := max(1, (frame.Y+to.H/2)/to.H)
	return Scaling{graph.Shape{H: frame.Y, W: frame.X, C: to.C}, graph.Shape{H: block * to.H, W: block * to.W, C: to.C}, block}
}
