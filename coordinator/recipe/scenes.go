package recipe

import (
	"cmp"
	"fmt"
	"math"

	"pupil/coordinator/job"
	"pupil/internal/net/arch"
	"pupil/internal/task/tasks"
)

// This file holds what a job for masks or boxes does differently; docs/masks.md and docs/boxes.md have the reasons.

// forScenes gives a job few views in a step, since each has thousands of cells. With mosaics and frozen norms, fewer still will do.
//
// Mosaics and task-aligned targets were tuned with the pyramid. After 300 steps, the aquarium's validation images had an AP50 of 7 with none of the three,
// 32 with the pyramid and mosaics, and 44 with all (one seed).
func (w *brief) forScenes() {
	w.leastEpoch, w.length, w.rate, w.withoutHead = 2000, key{path: "steps", value: 1}, w.usualRate(0.01), []string{"teacher=null"}
	w.teacherSize, w.writeInput, w.writeViews, w.labelTerms = sceneTeacherSize, (*Recipe).writeDecoder, (*Recipe).writeSceneViews, (*lossWriter).scenes
	w.writeLength, w.keepInput, w.evaluated = (*Recipe).writeSteps, (*Recipe).keepDecoder, (*Recipe).evaluatedScenes

	detects := w.traits().Detected && w.fineTuned            // from random weights, the plain decoder learns much sooner
	if w.Budgeted || w.Start != nil && w.Start.Decoder > 0 { // a trained decoder is kept, with its recipe
		w.pyramid = w.Start.Pyramid
	} else if detects {
		w.pyramid = 96
	}
	yolox := w.Start != nil && arch.IsDetector(w.Start.Architecture)
	if w.aligns, w.smallest = detects && w.pyramid > 0 || yolox, alone(2, 8); w.aligns {
		w.smallest = alone(2, 4)
	}
	if w.steady {
		w.laneSizes, w.largestBatch = []int{2, 4}, 128
	}
	if w.ladder = w.sceneLadder(); yolox {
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

// room is the side of a crop that holds an object's longer side and some surroundings, relative to the object's size. A detector splits an object that
// is longer than the crops of its training.
const room = 1.5

// smallObjects reports whether some class is known to have small ones.
func (f Frame) smallObjects() bool { return f.Small > 0 && f.Small <= 1.0/8 }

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
	if s := w.Start; s != nil {
		n.architecture, n.width = s.Architecture, s.Width
	}
	if w.fineTuned && !w.Budgeted {
		n.freeze = 2
	}
	return []rung{n}
}

// writeSteps gives the job as many steps of so many seconds as fit into a budget.
func (r *Recipe) writeSteps(budget, step, _ float64) {
	w, batch := r.request, float64(r.plan.batch())
	steps := int(max(10, min(budget/step, r.mostEpochs()*float64(w.epoch())/batch)))
	r.epochs, r.minutes = math.Ceil(float64(steps)*batch/float64(w.Pictures.Train)), float64(steps)*step/60
	r.file.set("steps", steps, fmt.Sprintf("about %.0f min at %.2g s per step", math.Ceil(r.minutes), step))
	r.file.set("checkpoint.every", min(max(steps/r.checkpoints(), 50), 1000), "steps between checkpoints; --resume continues from the last one")
}

func (r *Recipe) writeDecoder() {
	w, f := r.request, &r.file
	resize, decoder := w.scale()
	f.set("student.size", r.rung.size, "side of the square crops that it is trained on, in pixels")
	f.set("student.resize", cmp.Or(r.rung.resize, resize), "images are resized to this shorter side; raise it if small objects are missed")
	f.set("student.aspect", w.aspect(), "their usual width / height, which exports take")
	if side := w.letterbox(cmp.Or(r.rung.resize, resize)); side > 0 {
		f.set("student.letterbox", side, "the square of a file for yolo, as a multiple of that side")
	}
	f.set("student.decoder", cmp.Or(w.stride, decoder), "stride of its output map")
	if channels := w.pyramid; channels > 0 {
		f.set("student.pyramid", channels, "channels of its decoder")
	}
	if w.aligns && w.stride == 0 {
		f.set("student.aligned", true, "a box's score learns how well the box fits")
	}
}

// letterbox returns student.letterbox for some shorter side, or 0 if the square around a usual image will do. Programs for YOLO fit the longer side, so
// images of mixed proportions need a compromise. They also reduce images without antialiasing, so large ones get twice the pixels, which the file halves.
func (w brief) letterbox(resize int) float64 {
	const aliased, largest = 2.5, 1280 // the reduction from which that is worth the time, and the pixels up to which it is
	f := w.Pictures.Frame
	if f.Length == 0 || w.Integer || w.olderKeys() {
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

// olderKeys reports whether the machines may lack the job keys that came after release 0.7.0.
func (w Requirements) olderKeys() bool { return w.OlderLoss || w.Outdated }

func (r *Recipe) writeSceneViews(view string) {
	w, f := r.request, &r.file
	zoom := 1.5
	if r.rung.varied {
		zoom = 1.8
	} else if r.mild() {
		zoom = 1.25
	}
	f.set("views.zoom", zoom, "the most that an image is enlarged or reduced")
	if w.Pictures.Frame.Topless {
		f.set("views.turn", true, "rotate by right angles, since the images seem to have no top")
	}
	if guesses := !w.Detects && w.Pictures.labelled() < w.Pictures.Train; guesses || w.stride == 0 || r.rung.varied {
		f.set("views.paste", 0.5, "probability that a piece of a labelled image is pasted in")
	}
	if w.aligns {
		f.set("views.mosaic", r.mosaics(), "probability that a view is four pieces, each around an object")
	}
	if w.stride > 0 && !w.olderKeys() {
		f.set("views.mosaic_stop", 0.15, "the last steps, as a fraction of all, have none")
	}
	if w.Pictures.Frame.CloseUps {
		f.set("views.close_up", 0.15, "probability that one object fills much of a view, as in Frigate's regions")
	}
	if !r.writeFlipAndJitter(view) {
		return
	}
	saturation := 0.4
	if r.mild() {
		saturation = 0.1
		f.set(view+"contrast", 0.1, "")
	}
	if w.Pictures.Channels == 3 {
		f.set(view+"saturation", saturation, "")
		f.set(view+"hue", 0.03, "slight colour changes; use 0 if the exact colour matters")
	}
}

// mosaics returns their share of the views. Objects that fill much of an image must be reduced to fit in a piece, so they need more views of their own.
// In short jobs, YOLOX gained nothing from more.
func (r *Recipe) mosaics() float64 {
	if r.gentle() || r.mild() {
		return 0.25
	}
	if !r.request.Pictures.Frame.smallObjects() || r.request.stride > 0 && !r.rung.varied {
		return 0.5
	}
	return 0.75
}

// scenes trains on the labels, and on guesses for the other images.
func (l *lossWriter) scenes() {
	if l.Head {
		l.set("collapse.used_classes", 0, "off, since one class may rightly fill a batch")
	}
	l.set("average.decay", 0.9999, "the student is a moving average of the weights")
	l.set("average.warmup", true, "over the last ninth of the steps so far, so that guesses drift no further in a long job")
	l.set("optimizer.clip_norm", 5, "")
	t := l.traits()
	if l.Detects {
		l.detected(t.Confidence)
		return
	}
	path := l.term(job.TermCrossEntropy, "learn from the annotations")
	if t.Balance > 0 {
		l.set(path+"balance", t.Balance, "small classes count more")
	}
	if l.Pictures.labelled() >= l.Pictures.Train || l.Pictures.Frame.Uniform {
		return
	}
	path = l.term(job.TermPseudoLabels, "and from guesses for the other images, by the averaged student")
	l.set(path+"confidence", t.Confidence, "doubtful places are left out")
	if l.Head {
		l.set(path+"trust", 0.5, "the teacher's say in a guess")
	}
	l.set(path+"ramp.from", 0, "the first guesses are poor")
	if l.Head && t.EarlyGuesses {
		l.set(path+"ramp.end", 0.3, "")
	} else {
		l.set(path+"ramp.begin", 0.4, "so the student first learns from the annotations alone")
		l.set(path+"ramp.end", 0.5, "")
	}
}

// detected trains on a detector's boxes, and on any annotations. Each term is a mean over its own objects, so the one with fewer images gets less weight.
func (l *lossWriter) detected(confidence float64) {
	const least = 0.25 // since a class may be in only one of the terms
	weigh := func(path string, images, others int, name string) {
		if images < others {
			l.set(path+"weight", max(least, math.Round(100*float64(images)/float64(others))/100), "they are in fewer views than the "+name)
		}
	}
	annotated, taught := l.Pictures.Targets, cmp.Or(l.Unlabelled, l.Pictures.Train-l.Pictures.Targets)
	if annotated > 0 {
		weigh(l.term(job.TermCrossEntropy, "learn from the annotations"), annotated, taught, "teacher's boxes")
	}
	path := l.term(job.TermPseudoLabels, "learn from the teacher's boxes")
	weigh(path, taught, annotated, "annotations")
	l.set(path+"confidence", confidence, "less certain boxes are left out; 0.5 is at each class's threshold")
}
