package recipe

import (
	"cmp"
	"math"
	"slices"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/net/anchor"
	"pupil/internal/net/arch"
	"pupil/internal/task/tasks"
)

// This file holds what a job for masks or boxes does differently; docs/masks.md and docs/boxes.md have the reasons.

// forScenes gives a job few views in a step, since each has thousands of cells. With mosaics and frozen norms, fewer still will do.
//
// Mosaics and task-aligned targets were tuned with the pyramid. After 300 steps, the aquarium's validation images had an AP50 of 7 with none of the three,
// 32 with the pyramid and mosaics, and 44 with all (one seed).
func (w *brief) forScenes() {
	detects := w.traits().Detected && w.fineTuned            // from random weights, the plain decoder learns much sooner
	if w.Budgeted || w.Start != nil && w.Start.Decoder > 0 { // a trained decoder is kept, with its recipe
		w.pyramid = w.Start.Pyramid
	} else if detects {
		w.pyramid = 96
	}
	w.yolox = w.Start != nil && arch.IsDetector(w.Start.Architecture)
	if w.aligns, w.smallest = detects && w.pyramid > 0 || w.yolox, alone(2, 8); w.aligns {
		w.smallest = alone(2, 4)
	}
	if w.steady {
		w.laneSizes, w.largestBatch = []int{2, 4}, 128
	}
	if w.ladder = w.sceneLadder(); w.yolox {
		w.fromYOLOX()
	}
}

// Frame is what is known of images with masks or boxes.
type Frame struct {
	Aspect       float64 // the usual width over height
	Small, Large float64 // the sizes of small and of large objects, as shares of an image's shorter side; 0: not known
	Topless      bool    // they might as well be upside down
	Uniform      bool    // they are so alike that the unlabelled ones would add only the student's own mistakes
	TeacherSize  int     // the teacher's input, in pixels
	Tiles        int     // along a side, in which a detector sees them

	// Of images with boxes:
	Length   float64 // the mean of their longer sides over their shorter ones; 0: not known
	Longer   int     // pixels of the longer side that a quarter of them reach before they are packed
	CloseUps bool    // the student will see regions around objects, not only whole images
}

// The student's sizes, in pixels.
const (
	usualCrop, largestCrop     = 256, 384
	leastResize, largestResize = 192, 2048
)

// BudgetStride is that of the decoder of a Budgeted student.
const BudgetStride = 8

// room is the side of a crop that holds an object's longer side and some surroundings, relative to the object's size. A detector splits an object that
// is longer than the crops of its training.
const room = 1.5

// smallObjects reports whether some class is known to have small ones.
func (f Frame) smallObjects() bool { return f.Small > 0 && f.Small <= threshold.SmallObject }

// Detail returns the shorter side at which the small objects of a task can be told apart.
func (f Frame) Detail(task string) int {
	if f.Small == 0 {
		return usualCrop
	}
	return int(min(max(float64(tasks.Traits(task).SmallestObject)/f.Small, usualCrop), largestResize))
}

// scale returns the shorter side of the student's images, and the stride of its decoder.
func (w brief) scale() (resize, decoder int) {
	if w.Budgeted {
		return w.Start.Size, BudgetStride
	}
	p := w.Pictures
	resize = rounded(min(p.Frame.Detail(w.Task), max(p.Side, min(2*p.Side, usualCrop))))
	if f := p.Frame; w.aligns && f.Small > 0 && room*f.Large > 1 { // fewer pixels are cheaper than larger crops
		resize = min(resize, rounded(int(max(usualCrop/(room*f.Large), float64(w.traits().SmallestObject)/f.Small, leastResize))))
	}
	shallow := w.Start != nil && 0 < w.Start.Stride && w.Start.Stride < 8 // a decoder only enlarges maps
	if t := w.traits(); t.CoarseStride && !shallow && (p.Frame.Small == 0 || p.Frame.Small*float64(resize) >= float64(t.SmallestObject)*2/3) {
		return resize, 8
	}
	return resize, 4
}

// rounded is the nearest side that a decoder takes.
func rounded(pixels int) int { return max(2, (pixels+arch.Multiple/2)/arch.Multiple) * arch.Multiple }

// sceneLadder has the only student, whose crops hold a large object.
func (w brief) sceneLadder() []rung {
	resize, _ := w.scale()
	crop := rounded(min(int(room*w.Pictures.Frame.Large*float64(resize)), largestCrop))
	n := rung{architecture: "resnet10", width: 0.5, size: min(resize, max(usualCrop, crop))}
	if w.aligns {
		n.size = max(n.size, min(crop, rounded(resize*usualCrop/leastResize)))
	}
	if w.fineTuned && !w.Budgeted {
		n.freeze = 2
	}
	return startingFrom(w.Start, n)
}

func (r *Recipe) writeDecoder() {
	w, f := r.request, &r.file
	resize, decoder := w.scale()
	f.set("student.size", r.rung.size, "side of the square crops that it is trained on, in pixels")
	f.set("student.resize", cmp.Or(r.rung.resize, resize), "images are resized to this shorter side; raise it if small objects are missed")
	f.set("student.aspect", w.aspect(), "their usual width / height, which exports take")
	f.add("student.letterbox", w.letterbox(cmp.Or(r.rung.resize, resize)), "the square of a file for yolo, as a multiple of that side")
	if w.yolox {
		decoder = anchor.PyramidStride
	}
	f.set("student.decoder", decoder, "stride of its output map")
	f.add("student.pyramid", w.pyramid, "channels of its decoder")
	f.add("student.aligned", w.aligns && !w.yolox, "a box's score learns how well the box fits")
}

// letterbox returns student.letterbox for some shorter side, or 0 if the square around a usual image will do. Programs for YOLO fit the longer side, so
// images of mixed proportions need a compromise. They also reduce images without antialiasing, so large ones get twice the pixels, which the file halves.
func (w brief) letterbox(resize int) float64 {
	const aliased, largest = 2.5, 1280 // the reduction from which that is worth the time, and the pixels up to which it is
	f := w.Pictures.Frame
	if f.Length == 0 || w.Integer {
		return 0
	}
	side := rounded(int(f.Length * float64(resize)))
	if float64(f.Longer) >= aliased*float64(side) && 2*side <= largest && !f.CloseUps {
		side *= 2
	}
	if side == max(arch.Frame(resize, w.aspect())) {
		return 0
	}
	return math.Round(100*float64(side)/float64(resize)) / 100
}

// aspect is the job's student.aspect.
func (w Requirements) aspect() float64 {
	return math.Round(1000*min(max(cmp.Or(w.Pictures.Frame.Aspect, 1), 1.0/32), 32)) / 1000
}

// fromYOLOX makes a job for boxes go on from a detector's trained heads. Its batch norms train, except in the frozen stages, which reach the stride 8.
// They see one lane, so every plan has lanes of eight views. docs/boxes.md has the reasons behind this file.
func (w *brief) fromYOLOX() {
	w.smallest, w.laneSizes, w.ladder = alone(1, 8), []int{8}, w.yoloxLadder(w.ladder[0])
	if w.coreMinutes() >= threshold.ThoroughMinutes && w.Previous == nil {
		w.ladder = slices.Insert(w.ladder, 0, w.thorough(w.ladder[0]))
	}
	if w.coreMinutes() >= threshold.LavishMinutes && w.Previous == nil && !w.Small {
		w.ladder = slices.Insert(w.ladder, 0, w.lavish(w.ladder[0]))
	}
}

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
