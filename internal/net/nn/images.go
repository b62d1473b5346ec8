package nn

import (
	"fmt"
	"slices"

	"pupil/internal/net/graph"
)

// validateLandmarks checks five points of a face in an image of a side.
func validateLandmarks(points [][2]float64, size int) error {
	const order = "the eye on the image's left, the other eye, the nose, and the left and right corners of the mouth"
	if len(points) != 5 {
		return fmt.Errorf("landmarks has %d points; it needs five [x, y]: %s", len(points), order)
	}
	side := float64(size)
	for _, p := range points {
		if !(min(p[0], p[1]) >= 0 && max(p[0], p[1]) <= side) {
			return fmt.Errorf("landmarks has the point %v; each must be within the image of %d x %[2]d pixels", p, size)
		}
	}
	left, right, mouth := points[0], points[1], points[3:]
	if right[0] <= left[0] || mouth[1][0] <= mouth[0][0] || min(mouth[0][1], mouth[1][1]) <= max(left[1], right[1]) {
		return fmt.Errorf("landmarks is %v, which is not an upright face; the order is %s", points, order)
	}
	if right[0]-left[0] < side/20 {
		return fmt.Errorf("landmarks has the eyes only %.3g pixels apart; give the points in pixels of the image of %d x %[2]d", right[0]-left[0], size)
	}
	return nil
}

// LandmarksAt are the Landmarks for images of another size; nil: there are none.
func (c ModelConfig) LandmarksAt(size int) [][2]float64 {
	points := slices.Clone(c.Landmarks)
	for i := 0; i < len(points) && size != c.Size; i++ {
		for k, v := range points[i] {
			points[i][k] = v * float64(size) / float64(c.Size)
		}
	}
	return points
}

// TakeRGB changes weights and a config that have BGR, so that they compute the same from red, green and blue. Whatever opens a model calls it, so no
// other code needs to know of BGR.
func (n *Network) TakeRGB(s *graph.State, c *ModelConfig) {
	if !c.BGR {
		return
	}
	if c.BGR = false; c.Normalize != nil {
		c.Normalize = &Normalize{Mean: slices.Clone(c.Normalize.Mean), Std: slices.Clone(c.Normalize.Std)}
		slices.Reverse(c.Normalize.Mean)
		slices.Reverse(c.Normalize.Std)
	}
	if n.onnx == nil { // whose graph swaps the colours itself
		n.graph.SwapColours(s)
	}
}
