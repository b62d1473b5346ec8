package recipe

import (
	"cmp"
	"slices"

	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/data/matters"
	"pupil/internal/data/viewset"
)

// rung is a candidate for a job.
type rung struct {
	architecture string
	width        float64
	views        int     // of each image that the teacher sees and stores; 0: only the plain one, if there is a teacher
	size         int     // pixels of the student's input
	trainSize    int     // and of its views in training; 0: the same
	resize       int     // the shorter side of the images from which a detector's crops are cut; 0: as the objects call for
	freeze       int     // stages
	varied       bool    // a detector's views have more mosaics, pasted pieces and a wider zoom
	epochs       float64 // that it should have at least: with fewer, the next rung is better
}

// trained is the side of the views that the steps compute.
func (n rung) trained() int { return cmp.Or(n.trainSize, n.size) }

// work is the time that a step takes for an image, in pixels. Some of it does not grow with the views, above all Muon's part on the classifier's ladder.
func (n rung) work() float64 {
	fixed := 3000
	if n.trainSize > 0 {
		fixed = 20000
	}
	return float64(fixed + n.trained()*n.trained())
}

// resized returns a detector's rung for another shorter side. Its crops show as much of an image as before.
func (n rung) resized(side int) rung {
	n.size, n.resize = min(rounded(n.size*side/n.resize), largest), rounded(side)
	return n
}

// startingFrom returns a copy of a ladder whose students are all one network, unless that is nil.
func startingFrom(s *Model, ladder ...rung) []rung {
	ladder = slices.Clone(ladder)
	for i := 0; s != nil && i < len(ladder); i++ {
		ladder[i].architecture, ladder[i].width = s.Architecture, s.Width
	}
	return ladder
}

// within shrinks the students of a ladder to at most so many pixels, or with 0 to any number. Of rungs that have become alike, the cheapest stays.
func within(ladder []rung, most int) (kept []rung) {
	for _, n := range slices.Backward(ladder) {
		if most > 0 && n.resize > most {
			n = n.resized(most)
		} else if most > 0 && n.resize == 0 && n.size > most {
			n.size, n.trainSize = most, (n.trainSize*most/n.size+15)/16*16
		}
		if !slices.ContainsFunc(kept, func(k rung) bool { k.epochs, k.trainSize = n.epochs, n.trainSize; return k == n }) {
			kept = slices.Insert(kept, 0, n)
		}
	}
	return kept
}

// withoutCrops returns a ladder for views that show all of an image. These enlarge nothing, so they must have the size of the student's input. Nor do
// they differ enough for the teacher to see several.
func (w brief) withoutCrops(ladder []rung) []rung {
	ladder = slices.DeleteFunc(slices.Clone(ladder), func(n rung) bool { return n.views > 0 })
	for i, n := range ladder {
		if n.trainSize > 0 && w.Previous == nil {
			ladder[i].size = n.trainSize
		} else if n.trainSize > 0 {
			ladder[i].trainSize = n.size
		}
	}
	return ladder
}

// pinned returns a ladder whose students have the sizes that the overrides set, and their stored views if it has rungs of that kind.
func (w brief) pinned(ladder []rung) []rung {
	size, trainSize := w.Overrides.Sizes()
	views, set := w.Overrides.StoredViews()
	alike := slices.DeleteFunc(slices.Clone(ladder), func(n rung) bool { return (n.views > 0) != (views > 0) })
	if set = set && len(alike) > 0; set {
		ladder = alike
	}
	ladder = slices.Clone(ladder)
	for i := range ladder {
		n := &ladder[i]
		if set {
			n.views = views
		}
		if size > 0 {
			n.size, n.trainSize = size, 0
		}
		if trainSize > 0 {
			n.size, n.trainSize = max(n.size, trainSize), trainSize
		}
	}
	return within(ladder, 0)
}

// Faster moves on to the next cheaper candidate, if there is one.
func (r *Recipe) Faster() bool {
	ladder := r.request.ladder
	next := slices.Index(ladder, r.rung) + 1
	if next == len(ladder) {
		return false
	}
	r.rung = ladder[next]
	r.write()
	return true
}

// Descend fits the job to the best candidate, from the present one down, whose price is within the time. Its arguments are those of Fit. It estimates
// the steps of a student with fewer pixels, but stops at another network. retime says that the steps are no longer those that were measured.
func (r *Recipe) Descend(measured, teacher float64) (estimate float64, retime bool) {
	timed := r.rung
	for estimate = measured; !r.Fit(estimate, teacher) && r.Faster(); {
		n := r.rung
		if n.architecture != timed.architecture || n.width != timed.width || n.freeze != timed.freeze {
			return 0, true
		}
		estimate = measured * n.work() / timed.work()
	}
	return estimate, r.rung.trained() != timed.trained()
}

// classifier is the ladder of the default student, for classes. docs/results.md has the reasons behind it.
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

// detailed is the default student's ladder where a crop would hide what matters. The evidence is then in a small part of the image, so pixels gain more
// than epochs do, and so does training the early stages, which see the finest details (docs/results.md).
var detailed = []rung{
	{size: 384, trainSize: 384, freeze: 1, epochs: 12},
	{size: 320, trainSize: 320, freeze: 1, epochs: 8},
	{size: 256, trainSize: 256, freeze: 1, epochs: 7},
	{size: 192, trainSize: 192, freeze: 1, epochs: 4},
	{size: 128, trainSize: 128, freeze: 3, epochs: 3},
	{size: 96, trainSize: 96, freeze: 3},
}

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

// untrained is the ladder of students from random weights, for photographs. Its resnet10 beat a MobileNetV2 of half width (72.2 against 67.7). On small
// images, plain8 learns most in a given time (82.0 on CIFAR-10, against 77.1 for a resnet20).
var untrained = []rung{
	{architecture: "resnet10", width: 0.5, size: 128, epochs: 40},
	{architecture: "resnet10", width: 0.5, size: 96, epochs: 10},
	{architecture: "resnet10", width: 0.25, size: 96},
}

func (w brief) imageLadder() []rung {
	const faceSize = 112 // the input of the usual face networks, which an aligned face fills
	switch s, side := w.Start, w.Pictures.Side; {
	case w.imported && s.Deep && !w.repairs: // It can save time on its first stages.
		return startingFrom(s, rung{size: s.Size, epochs: 12}, rung{size: s.Size, freeze: 3})
	case w.imported || w.repairs:
		return startingFrom(s, rung{size: s.Size})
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
	if p.Matters.Any(matters.Edges) {
		ladder, most = startingFrom(w.Start, detailed...), max(160, 2*p.Side/32*32)
	} else if p.Train < threshold.AmpleImages {
		most = min(most, 256)
	}
	if w.Small {
		most = 160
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
