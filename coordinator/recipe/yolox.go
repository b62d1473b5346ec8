package recipe

import (
	"cmp"
	"slices"

	"pupil/coordinator/internal/threshold"
	"pupil/internal/net/arch"
)

// fromYOLOX makes a job for boxes go on from a detector's trained heads. Its batch norms train, except in the frozen stages, which reach the stride 8.
// They see one lane, so every plan has lanes of eight views. docs/boxes.md has the reasons behind this file.
func (w *brief) fromYOLOX() {
	w.smallest, w.laneSizes, w.ladder = alone(1, 8), []int{8}, w.yoloxLadder(w.ladder[0])
	if w.coreMinutes() >= threshold.ThoroughMinutes && w.Previous == nil {
		w.ladder = slices.Insert(w.ladder, 0, w.thorough(w.ladder[0]))
	}
	if w.coreMinutes() >= LavishMinutes && w.Previous == nil && !w.Small {
		w.ladder = slices.Insert(w.ladder, 0, w.lavish(w.ladder[0]))
	}
}

// LavishMinutes are those of all cores together from which a detector's images should be packed with twice the pixels that their objects call for.
const LavishMinutes = threshold.LavishMinutes

func (w Requirements) coreMinutes() float64 {
	return w.Minutes * float64(max(1, w.Workers)*max(1, w.Threads))
}

// AffordsTurns reports whether a job may rotate images that seem to have no top. That guess can be wrong, and a YOLOX has learned upright images, so it
// is worth the risk only where these are few.
func (w Requirements) AffordsTurns() bool {
	return w.Start == nil || !arch.IsDetector(w.Start.Architecture) || cmp.Or(w.Pictures.Targets, w.Pictures.Train) < threshold.TurnImages
}

// yoloxLadder varies the pixels of the rung that suits the sizes of the objects.
func (w brief) yoloxLadder(usual rung) []rung {
	const (
		sharp      = 512   // pixels of the shorter side, up to which more were tried
		sharpViews = 10000 // in a job that can afford them
	)
	usual.freeze = 3
	if usual.resize, _ = w.scale(); w.Knows && w.startSide() > usual.resize {
		usual = usual.resized(w.startSide())
	}
	if w.Small {
		return []rung{usual.resized(usual.resize * 3 / 4)}
	}
	larger := usual.resized(min(usual.resize*4/3, w.Pictures.Side, sharp))
	if larger.resize <= usual.resize || w.Gentle {
		return []rung{usual}
	}
	larger.size = min(larger.size, max(usual.size, rounded(int(room*w.Pictures.Frame.Large*float64(larger.resize)))))
	larger.epochs = sharpViews / float64(max(1, w.Pictures.Train))
	return []rung{larger, usual}
}

// startSide is the shorter side at which the start has learned to see images. A file from its makers fits the longer one into its input.
func (w brief) startSide() int {
	if w.Start.Student {
		return w.Start.Resize
	}
	return rounded(int(float64(w.Start.Size) / cmp.Or(w.Pictures.Frame.Length, 1)))
}

// thorough returns the rung for a long job, which would learn its images by heart on the one below. The student's input stays the same.
func (w brief) thorough(n rung) rung {
	const (
		views = 40000
		crop  = 448 // pixels: about as far as the network looks, which a smaller crop would not prepare it for
	)
	n.freeze, n.varied, n.size = 1, true, max(n.size, min(n.resize, crop))
	n.epochs = max(40, views/float64(max(1, w.Pictures.Train)))
	return n
}

// lavish returns the rung above a thorough one, with all layers and up to a third more pixels. It is extrapolated.
func (w brief) lavish(n rung) rung {
	const views, sharpest, crop = 200000, 768, 512
	if side := min(n.resize*4/3, w.Pictures.Side, sharpest); side > n.resize {
		n = n.resized(side)
	}
	n.freeze, n.size, n.epochs = 0, min(n.size, crop), max(100, views/float64(max(1, w.Pictures.Train)))
	return n
}

// gentle reports whether the job is to change its start little. A long one has the time to learn afresh.
func (r *Recipe) gentle() bool { return r.request.Gentle && !r.rung.varied }

// mild reports whether a YOLOX's views should vary little, which a short job learns sooner. Few images, large objects and a long job need more variety.
func (r *Recipe) mild() bool {
	w, p := r.request, r.request.Pictures
	return w.yolox && !r.rung.varied && !r.gentle() && p.Frame.smallObjects() && !p.Frame.CloseUps && p.Targets >= max(threshold.MildImages, p.Train)
}

// writeComparison lets a start that knows the classes compete with the trained student, on the best images that may decide anything.
func (r *Recipe) writeComparison() {
	w, split := r.request, "train"
	switch {
	case !w.Knows || !w.yolox:
		return
	case w.Validation != "":
		split = "validation"
	case w.Test != "" && !w.Sealed, w.Test == "" && w.Spare != "":
		split = "test"
	}
	r.file.set("student.compare_start", split, "if training makes it worse on these images, the initial weights stay")
}
