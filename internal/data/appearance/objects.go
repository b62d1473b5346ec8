package appearance

import (
	"context"
	pixel "image"
	"math"
	"slices"

	"pupil/augment"
	"pupil/internal/base/subset"
	"pupil/internal/data/target"
)

// This file makes labelled images of the objects in masks and boxes, so that Confusions can test them as it tests classes.

// object is a part of an image that shows one class.
type object struct {
	image int // its number in the dataset
	box   target.Rect
}

// Objects returns a sample of the annotated objects of a dataset for masks or boxes, which serves only Labelled and Confusions. Any other sample is returned
// as it is.
func (s Sample) Objects(ctx context.Context) (Sample, error) {
	const mostMasks = 500 // each of which must be decoded
	kind := target.KindOf(s.data.Manifest().Task)
	located, perPixel := kind.Located, kind.PerPixel
	if !located {
		return s, nil
	}
	cut := Sample{data: s.data, names: s.names}
	targets, err := s.data.Targets(ctx)
	annotated := subset.Where(len(targets), func(i int) bool { return targets[i] != "" })
	if perPixel {
		annotated = subset.Spread(annotated, mostMasks)
	}
	labels := map[string]int{}
	for label, name := range s.names {
		if !perPixel || !target.IsBackground(name) {
			labels[name] = label
		}
	}
	if err != nil || len(labels) < 2 {
		return cut, err
	}
	for _, number := range annotated {
		for _, b := range boxesOf(targets[number], perPixel) {
			if label, known := labels[b.Class]; known && !b.Crowd {
				cut.objects, cut.labels = append(cut.objects, object{number, b.Box}), append(cut.labels, label)
			}
		}
	}
	cut.numbers = choose(cut.labels)
	return cut, ctx.Err()
}

// boxesOf returns the boxes of a target, or those around the largest region of each class of a mask. A damaged target has none.
func boxesOf(label string, perPixel bool) (boxes []target.Box) {
	const most = 128 // pixels of a side
	if !perPixel {
		o, _ := target.DecodeObjects(label)
		return o.Boxes
	}
	m, err := target.DecodeMask(label)
	if err != nil {
		return nil
	}
	m = m.Resized(min(m.Width, most), min(m.Height, most))
	areas, bounds, left := make([]int, len(m.Classes)), make([]pixel.Rectangle, len(m.Classes)), slices.Clone(m.Pixels)
	for at := range left {
		if class := left[at]; class != target.Unknown {
			if area, r := erase(left, m.Width, at); area > areas[class] {
				areas[class], bounds[class] = area, r
			}
		}
	}
	for class, r := range bounds {
		if !r.Empty() {
			box := target.Rect{float64(r.Min.X), float64(r.Min.Y), float64(r.Max.X), float64(r.Max.Y)}
			boxes = append(boxes, target.Box{Class: m.Classes[class], Box: box.Scaled(1/float64(m.Width), 1/float64(m.Height))})
		}
	}
	return boxes
}

// erase makes the connected region around a pixel of a mask unknown, and returns its area and its bounds.
func erase(pixels []uint8, width, at int) (area int, bounds pixel.Rectangle) {
	class, whole := pixels[at], pixel.Rect(0, 0, width, len(pixels)/width)
	for open := []pixel.Point{{at % width, at / width}}; len(open) > 0; {
		p := open[len(open)-1]
		if open = open[:len(open)-1]; !p.In(whole) || pixels[p.Y*width+p.X] != class {
			continue
		}
		pixels[p.Y*width+p.X] = target.Unknown
		area, bounds = area+1, bounds.Union(pixel.Rect(p.X, p.Y, p.X+1, p.Y+1))
		open = append(open, pixel.Pt(p.X-1, p.Y), pixel.Pt(p.X+1, p.Y), pixel.Pt(p.X, p.Y-1), pixel.Pt(p.X, p.Y+1))
	}
	return area, bounds
}

// cutFrom returns the object's part of its image, with a margin that shows its outline. It returns nil if nothing of it lies in the image.
func (o object) cutFrom(m *augment.Image) *augment.Image {
	const margin = 0.1 // of the box's side
	b := o.box.Scaled(float64(m.Width), float64(m.Height))
	x, y := margin*b.Width(), margin*b.Height()
	r := pixel.Rect(int(b[0]-x), int(b[1]-y), int(math.Ceil(b[2]+x)), int(math.Ceil(b[3]+y))).Intersect(pixel.Rect(0, 0, m.Width, m.Height))
	if r.Empty() {
		return nil
	}
	part := &augment.Image{Width: r.Dx(), Height: r.Dy(), Channels: m.Channels}
	for row := r.Min.Y; row < r.Max.Y; row++ {
		part.Pix = append(part.Pix, m.Pix[(row*m.Width+r.Min.X)*m.Channels:][:r.Dx()*m.Channels]...)
	}
	return part
}
