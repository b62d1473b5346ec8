package annotation

import (
	"fmt"

	"pupil/internal/data/target"
)

// This file notices results in COCO's format whose bbox is not left, top, width and height.

// How far a box may reach beyond its image, as a share of the image.
const (
	slight = 0.03 // as the boxes of detectors that do not clip often do
	far    = 0.1
)

// overshoot is how far a box in fractions reaches beyond its image.
func overshoot(r target.Rect) float64 { return max(-r[0], -r[1], r[2]-1, r[3]-1) }

// asCorners reads the width and height of a box as its right and bottom.
func asCorners(r target.Rect) target.Rect { return target.Rect{r[0], r[1], r.Width(), r.Height()} }

// asCentred reads the left and top of a box as its centre.
func asCentred(r target.Rect) target.Rect {
	return target.Rect{r[0] - r.Width()/2, r[1] - r.Height()/2, r[0] + r.Width()/2, r[1] + r.Height()/2}
}

// settleCorners reports whether the boxes are corners. That is so if all fit their images as corners, and many do not as COCO defines them. Weaker evidence
// of corners or centres is an error or a note.
func (s *Set) settleCorners(canvases []canvas) (bool, error) {
	const many, often = 8, 20 // boxes, and one in so many
	var all, corners, centred, beyond, farBeyond int
	var example string
	for i, c := range canvases {
		if c.width == 0 {
			continue
		}
		for _, shape := range s.drawings[i].shapes {
			if shape.stated == nil || shape.stated.Area() == 0 || s.results.isFaint(shape) {
				continue
			}
			box := shape.stated.Scaled(c.unit(s.drawings[i]))
			if all++; box.Width() >= box[0] && box.Height() >= box[1] && overshoot(asCorners(box)) <= far {
				corners++
			}
			if overshoot(asCentred(box)) <= slight {
				centred++
			}
			if overshoot(box) > slight {
				beyond, example = beyond+1, shape.where
			}
			if overshoot(box) > far {
				farBeyond++
			}
		}
	}
	const meaning = "COCO's bbox is left, top, width and height"
	switch {
	case all == 0 || s.results.own || s.assume.Intended:
	case corners == all && all >= many && often*farBeyond >= all:
		s.remarks.say("its boxes are read as corners, since %d of %d would otherwise reach far beyond their images; %s, which --assume intended enforces",
			farBeyond, all, meaning)
		return true, nil
	case corners == all && beyond > 0, centred == all && often*farBeyond >= all:
		return false, fmt.Errorf("%d of %d boxes reach beyond their images, such as %s, but all would fit as corners or around their centres; %s, so "+
			"convert the boxes, or if they are right, pass --assume intended", beyond, all, example, meaning)
	case corners == all && all >= many && !s.results.ultralytics:
		s.remarks.say("every bbox could also be two corners; %s, so check that the boxes in caught.png are not too large", meaning)
	}
	return false, nil
}
