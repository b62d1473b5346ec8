package recipe

import (
	"slices"

	"pupil/internal/data/viewset"
)

// This file holds the kinds of job that give one answer for each image: a class, tags, a number or features.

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

// measuredViews is the most views with which a job has been measured.
const measuredViews = 16

// extrapolated returns rungs with more views than that. Each view gets as many epochs as on the rungs below.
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

func (w *brief) forImages() {
	w.leastImages, w.length, w.rate, w.withoutHead = 2, key{path: "epochs", value: 1.0}, w.usualRate(0.04), labelsOnly()
	w.squashes, w.samples, w.projects = true, true, w.fineTuned
	w.teacherSize, w.writeInput, w.writeViews, w.labelTerms = pooledTeacherSize, (*Recipe).writeSize, (*Recipe).writePooledViews, (*lossWriter).pooled
	w.writeLength, w.keepInput, w.evaluated = (*Recipe).writeEpochs, (*Recipe).keepCrop, (*Recipe).evaluatedPooled

	if w.smallest = w.smallestPlan(64); (w.steady || w.Faces) && w.Pictures.Train < many { // more steps bring more than larger ones
		w.smallest = w.smallestPlan(32)
	}
	if w.steady {
		w.laneSizes, w.largestBatch = []int{8, 16, 32}, w.batchWithin(largestBatch)
	}
	switch s, side := w.Start, w.Pictures.Side; {
	case w.fineTuned && w.classifies():
		w.ladder = w.classifierLadder()
		if s.Architecture == triedArchitecture && (w.Teacher != nil || w.Pictures.Train >= leastForMuon) {
			w.writeOptimizer, w.update, w.rounds = (*Recipe).writeMuon, muonCost, !w.olderKeys()
		}
	case w.fineTuned:
		w.ladder = w.fineTunedLadder()
	case s != nil:
		w.ladder = w.pretrainedLadder()
	case side <= small:
		w.ladder = []rung{{architecture: "plain8", width: 1, size: max(least, side), epochs: 4}, {architecture: "plain8", width: 0.5, size: max(least, side)}}
	default:
		w.ladder = untrained
	}
}

// classifies reports whether the classifier's ladder suits the job: a default student, or one that goes on from a shorter run, learns classes in float32.
func (w brief) classifies() bool {
	s := w.Start
	known := s.Size >= 128 && (s.Stock || w.Distils && s.Tuned) && !w.imported && w.Previous == nil
	return known && w.traits().Croppable && w.Supervised() && !w.Integer && !w.Outdated
}

// classifierLadder leaves out the views that the teacher cannot give, and the pixels that the images or the flags have no use for.
func (w brief) classifierLadder() []rung {
	p := w.Pictures
	ladder := slices.DeleteFunc(startingFrom(w.Start, classifier...), func(n rung) bool { return n.views > 0 && !w.stores(n.views) })
	most := max(160, p.Side*3/2/32*32)
	if w.Small {
		most = 160
	} else if p.Train < ample {
		most = min(most, 256)
	}
	return within(ladder, most)
}

// stores reports whether the teacher is to see so many views of each image, if there is time.
func (w brief) stores(views int) bool {
	if !w.Distils || !w.Stored() || w.Teacher.file() || views > measuredViews && w.Pictures.Train < ample {
		return false
	}
	return views*(w.Pictures.Train+w.Pictures.Held) <= viewset.Most && w.cached(float64(views))
}

func (w brief) fineTunedLadder() []rung {
	s, p := w.Start, w.Pictures
	ladder := slices.DeleteFunc(startingFrom(s, fineTuned...), func(n rung) bool {
		if n.size > 224 { // spare time goes into detail, if there is any
			return !s.Stock || w.Small || p.Train < ample || p.Side < 224 || p.Side < n.size && !p.Long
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
