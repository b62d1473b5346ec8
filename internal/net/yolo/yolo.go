// Package yolo says how the makers of each family of detectors run their ONNX files. A file holds only the network, so the same boxes also need the same
// letterbox and the same suppression of overlaps.
package yolo

import (
	"image"
	"math"
)

// Convention is how an image is fitted into a detector's input, and how the network's candidates become boxes. The zero value stands for a student, which
// takes images in their own proportions.
type Convention struct {
	TopLeft     bool // the image lies there, with its sides rounded down; otherwise it lies in the middle
	Antialiased bool // the image is resized with the filter of Pupil's views; otherwise with OpenCV's INTER_LINEAR

	EndToEnd   bool // candidates have two corners in place of a centre and a size, and are not suppressed
	EveryClass bool // a candidate gives a box for each class, not only for its best one

	Overlap       float64 // the IoU above which the weaker of two boxes is dropped
	AcrossClasses bool    // even if their classes differ
	Inclusive     bool    // in that IoU, a box is one of the image's pixels wider and higher
	ClipsFirst    bool    // boxes are cut to the image before they are compared

	Most int // boxes of an image, counted after the user's choice of classes unless the network is EndToEnd; 0: any number
}

// The families, each with the program that it follows.
var (
	V5       = Convention{Overlap: 0.45, Most: 1000}                                          // detect.py of YOLOv5
	V8       = Convention{Overlap: 0.7, Most: 300}                                            // Ultralytics' predict, also for YOLO11
	V10      = Convention{EndToEnd: true, EveryClass: true, Most: 300}                        // likewise, also for YOLO26
	X        = Convention{TopLeft: true, Overlap: 0.45, AcrossClasses: true, Inclusive: true} // onnx_inference.py of YOLOX
	Exported = Convention{EveryClass: true, Overlap: 0.5, ClipsFirst: true}                   // a student's file for yolo: V8's letterbox, and the student's rules
)

// Generic is for a file that has the layout of V8, but does not say who made it.
var Generic = Convention{Antialiased: true, Overlap: 0.5, ClipsFirst: true}

// Earlier returns how release 0.7.0 ran the same file, as jobs without teacher.head.native still do.
func (c Convention) Earlier() Convention {
	switch c {
	case V5, V8:
		return Generic
	case X:
		return Convention{}
	}
	return c
}

// Grey is the value of the pixels around the image.
const Grey = 114

// Letterbox is where an image lies in a network's input.
type Letterbox struct {
	Input, Image image.Point     // their sizes
	Window       image.Rectangle // the part of the input that the image is resized to
	Scale        float64         // of the image, before its sides were rounded
}

// Fit places an image of some size in an input.
func (c Convention) Fit(size, input image.Point) Letterbox {
	scale, round := min(float64(input.X)/float64(size.X), float64(input.Y)/float64(size.Y)), math.RoundToEven // as Python's round
	if c.TopLeft {
		round = math.Floor
	} else if c.Antialiased {
		round = math.Round
	}
	window := image.Rect(0, 0, max(1, int(round(scale*float64(size.X)))), max(1, int(round(scale*float64(size.Y)))))
	if !c.TopLeft {
		window = window.Add(input.Sub(window.Max).Div(2))
	}
	return Letterbox{input, size, window, scale}
}
