package recipe

import (
	"slices"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/internal/threshold"
	"pupil/internal/data/viewset"
	"pupil/internal/net/arch"
)

// This file holds the ladders of students that give one answer for each image.

// classifier is the ladder of the default student, for classes. docs/recipe.md has the reasons behind it.
//
// The first stages of a network for ImageNet suit most images as they are, and their time brings more when it goes into pixels. A crop enlarges what it
// shows, so the student is best on whole images that are about a quarter larger than its views. At 320 pixels it takes twice as long as at 224, which is the limit.
var classifier = append(extrapolated(1000, 640, 400, 250, 160, 100, 64, 40, 25), []rung{
	{views: 16, size: 320, trainSize: 256, freeze: 3, epochs: 120},
	{views: 10, size: 320, trainSize: 256, freeze: 3, epochs: 75},
	{views: 8, size: 288, trainSize: 224, freeze: 3, epochs: 60},
	{views: 6, size: 288, trainSize: 224, freeze: 3, epochs: 45},
	{views: 4, size: 288, trainSize: 224, freeze: 3, epochs: 30},
	{views: 2, size: 288, trainSize: 224, freeze: 3, epochs: 22},
	{size: 320, trainSize: 256, freeze: 3, epochs: 40},
	{size: 288, trainSize: 224, freeze: 3, epochs: 18},
	{size: 256, trainSize: 192, freeze: 3, epochs: 12},
	{size: 224, trainSize: 176, freeze: 3, epochs: 7},
	{size: 192, trainSize: 160, freeze: 3, epochs: 4},
	{size: 160, trainSize: 128, freeze: 3, epochs: 3},
	{size: 128, trainSize: 96, freeze: 3},
}...)

// extrapolated returns rungs with more views than have been measured. Each view gets as many epochs as on the rungs below.
func extrapolated(views ...int) (rungs []rung) {
	for _, n := range views {
		rungs = append(rungs, rung{views: n, size: 320, trainSize: 256, freeze: 3, epochs: 7.5 * float64(n)})
	}
	return rungs
}

// fineTuned is the ladder of other networks for ImageNet, and of students whose views must have the size of their input.
var fineTuned = []rung{
	{size: 320, freeze: 3, epochs: 40},
	{size: 224, freeze: 3, epochs: 12},
	{size: 192, freeze: 3, epochs: 8},
	{size: 160, freeze: 3, epochs: 4},
	{size: 128, freeze: 3, epochs: 3},
	{size: 96, freeze: 3},
}

// untrained is the ladder of students from random weights, for photographs.
var untrained = []rung{
	{architecture: "resnet10", width: 0.5, size: 128, epochs: 40},
	{architecture: "resnet10", width: 0.5, size: 96, epochs: 10},
	{architecture: "resnet10", width: 0.25, size: 96},
}

func (w brief) imageLadder() []rung {
	const faceSize = 112 // the input of the usual face networks, which an aligned face fills
	switch s, side := w.Start, w.Pictures.Side; {
	case w.imported && s.Deep && !w.Replaces && !w.Budgeted: // a cut network must repair all its layers, but another can save time on its first stages
		return []rung{{architecture: arch.ONNX, width: 1, size: s.Size, epochs: 12}, {architecture: arch.ONNX, width: 1, size: s.Size, freeze: 3}}
	case w.imported:
		return []rung{{architecture: arch.ONNX, width: 1, size: s.Size}}
	case w.Faces: // no stage is frozen, since ImageNet says little about who a face belongs to
		return startingFrom(s, rung{architecture: "resnet10", width: 0.5, size: faceSize})
	case w.fineTuned && w.classifies():
		return w.classifierLadder()
	case w.fineTuned:
		return w.fineTunedLadder()
	case s != nil:
		return w.pretrainedLadder()
	case side <= intent.SmallInput:
		return []rung{{architecture: "plain8", width: 1, size: max(least, side), epochs: 4}, {architecture: "plain8", width: 0.5, size: max(least, side)}}
	}
	return untrained
}

// classifierLadder leaves out the views that the teacher cannot give, and the pixels that the images or the flags have no use for.
func (w brief) classifierLadder() []rung {
	p := w.Pictures
	ladder := slices.DeleteFunc(startingFrom(w.Start, classifier...), func(n rung) bool { return n.views > 0 && !w.stores(n.views) })
	most := max(160, p.Side*3/2/32*32)
	if w.Small {
		most = 160
	} else if p.Train < threshold.AmpleImages {
		most = min(most, 256)
	}
	return within(ladder, most)
}

// stores reports whether the teacher is to see so many views of each image, if there is time.
func (w brief) stores(views int) bool {
	if !w.Distils || !w.Stored() || w.Teacher.file() || views > threshold.MeasuredViews && w.Pictures.Train < threshold.AmpleImages {
		return false
	}
	return views*(w.Pictures.Train+w.Pictures.Held) <= viewset.Most && w.cached(float64(views))
}

func (w brief) fineTunedLadder() []rung {
	s, p := w.Start, w.Pictures
	ladder := slices.DeleteFunc(startingFrom(s, fineTuned...), func(n rung) bool {
		if n.size > 224 { // spare time goes into detail, if there is any
			return !s.Stock || w.Small || p.Train < threshold.AmpleImages || p.Side < 224 || p.Side < n.size && !p.Long
		}
		return n.size > s.Size || n.size > 128 && 4*n.size > 5*p.Side || n.size > 160 && w.Small
	})
	if len(ladder) == 0 {
		return startingFrom(s, rung{size: s.Size})
	}
	return ladder
}

// pretrainedLadder is for weights that the default recipe was not made for. What they have learned at one size holds at others that are not far from it.
func (w brief) pretrainedLadder() []rung {
	s, side := w.Start, w.Pictures.Side
	ladder := []rung{{size: s.Size, epochs: 15}}
	for _, size := range []int{160, 128, 96} {
		if size < s.Size && 2*size > s.Size {
			ladder = append(ladder, rung{size: size, epochs: 15})
		}
	}
	for len(ladder) > 1 && 4*ladder[0].size > 5*side && ladder[1].size >= side {
		ladder = ladder[1:] // larger ones show nothing more of small images
	}
	return startingFrom(s, ladder...)
}

// LargestInput returns the shorter side beyond which more pixels are not worth a chip's memory, and the input's width over its height. Start must be set.
func (w Requirements) LargestInput() (side int, aspect float64) {
	switch b := newBrief(w); {
	case b.dense:
		side, _ = b.scale()
		return side, w.aspect()
	case !w.Start.Deep:
		return w.Start.Size, 1
	}
	return min(w.Start.Size, 224, max(128, w.Pictures.Side)), 1
}
