package recipe

import (
	"cmp"
	"slices"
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

// pinned returns a ladder whose students have the sizes that the overrides set.
func (w brief) pinned(ladder []rung) []rung {
	size, trainSize := w.Overrides.Sizes()
	ladder = slices.Clone(ladder)
	for i := range ladder {
		n := &ladder[i]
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
