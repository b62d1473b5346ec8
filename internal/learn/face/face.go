// Package face finds faces with YuNet, and aligns them for a face network.
//
//	finder, err := yunet.Open(ctx, "", say)
//	faces, err := finder.Find(img)
//	crop := face.Align(img, faces[0], face.ArcFace(112), 112)
//
// YuNet is by Wu, Peng and Yu (Machine Intelligence Research 20, 2023). On an upright image of up to 1024 x 1024 pixels whose faces are of moderate size,
// the results are those of OpenCV's FaceDetectorYN. Beyond that, the search goes through tiles, smaller copies of the image, and quarter turns.
package face

import (
	"errors"
	"math"

	"pupil/augment"
)

// Face is a face that was found, in the pixels of the image.
type Face struct {
	Box    [4]float64    // left, top, right and bottom; it may reach beyond the image
	Points [5][2]float64 // x and y of the eyes, the nose and the corners of the mouth; of each pair, that on the left of an upright face comes first
	Score  float64       // from 0 to 1
}

// Area is that of the box.
func (f Face) Area() float64 { return float64((f.Box[2] - f.Box[0]) * (f.Box[3] - f.Box[1])) }

// RoundedBox is the box to a hundredth of a pixel, as the commands report it.
func (f Face) RoundedBox() (box [4]float64) {
	for i, v := range f.Box {
		box[i] = math.Round(100*v) / 100
	}
	return box
}

// side is the longer side of the box.
func (f Face) side() float64 { return max(f.Box[2]-f.Box[0], f.Box[3]-f.Box[1]) }

// Scaled is the face in an image that is larger by a factor.
func (f Face) Scaled(factor float64) Face {
	return f.moved(func(x, y float64) (float64, float64) { return x * factor, y * factor })
}

// moved is the face after a motion that keeps the box parallel to the axes.
func (f Face) moved(to func(x, y float64) (float64, float64)) Face {
	x0, y0 := to(f.Box[0], f.Box[1])
	x1, y1 := to(f.Box[2], f.Box[3])
	f.Box = [4]float64{min(x0, x1), min(y0, y1), max(x0, x1), max(y0, y1)}
	for i, p := range f.Points {
		f.Points[i][0], f.Points[i][1] = to(p[0], p[1])
	}
	return f
}

// shared is the area that two boxes have in common.
func (f Face) shared(other Face) float64 {
	a, b := f.Box, other.Box
	return float64(max(0, min(a[2], b[2])-max(a[0], b[0])) * max(0, min(a[3], b[3])-max(a[1], b[1])))
}

// overlap is the intersection of two boxes over their union.
func (f Face) overlap(other Face) float64 {
	both := f.shared(other)
	return both / (f.Area() + other.Area() - both)
}

// plausible reports whether a face has a box and points that lie around it. A broken network gives others.
func (f Face) plausible() bool {
	side := f.side()
	for _, p := range f.Points {
		if !(math.Abs(p[0]-f.Box[0]) <= 3*side && math.Abs(p[1]-f.Box[1]) <= 3*side) {
			return false
		}
	}
	return f.Area() >= 1 && side <= 1<<16
}

// ErrNone says that a photograph has no face.
var ErrNone = errors.New("no face was found")

// Search says how the faces of a photograph reach a face network.
type Search struct {
	Finder    *Finder
	Landmarks [5][2]float64 // in the pixels of the network's input
	Upright   bool          // the images are known to be upright, as a video's frames are; one without a face then takes a quarter of the time
	Largest   bool          // only the largest face reaches the network, and a photograph without one gives ErrNone
	Aligned   int           // the side of the square images that a server takes for aligned faces; 0: none
}

// Find returns the faces of an image, the largest first.
func (s *Search) Find(img *augment.Image) ([]Face, error) { return s.Finder.find(img, !s.Upright) }
