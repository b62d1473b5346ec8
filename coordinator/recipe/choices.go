package recipe

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"pupil/coordinator/job"
	"pupil/internal/base/plural"
	"pupil/internal/learn/feature"
)

// networks lists the students for some requirements, the best one first, and each next one faster.
func networks(w Requirements) []network {
	all := suitable(w)
	if w.MaxSize == 0 {
		return all
	}
	for len(all) > 1 && all[0].size > w.MaxSize {
		all = all[1:]
	}
	all[0].size = min(all[0].size, w.MaxSize)
	return all
}

// suitable is networks without regard to MaxSize.
func suitable(w Requirements) []network {
	if w.Previous != nil {
		return []network{w.continued()}
	}
	return w.method().networks(w)
}

func pooledNetworks(w Requirements) []network {
	if w.transfers() {
		return transferred(w)
	}
	if s := w.Start; s != nil {
		all := []network{{s.Architecture, s.Width, s.Size, 0, 15}}
		for _, size := range []int{160, 128, 96} { // what was learned at one size holds at others that are not far from it
			if size < s.Size && 2*size > s.Size {
				all = append(all, network{s.Architecture, s.Width, size, 0, 15})
			}
		}
		for len(all) > 1 && 4*all[0].size > 5*w.Pictures.Side && all[1].size >= w.Pictures.Side {
			all = all[1:] // larger ones show nothing more of small images
		}
		return all
	}
	if side := w.Pictures.Side; side <= small {
		size := max(least, side)
		return []network{
			{"plain8", 1, size, 0, 4},
			{"plain8", 0.5, size, 0, 0},
		}
	}
	return []network{
		{"resnet10", 0.5, 128, 0, 40},
		{"resnet10", 0.5, 96, 0, 10},
		{"resnet10", 0.25, 96, 0, 0},
	}
}

// transferred are the students of the default recipe. The first stages of a network for ImageNet suit most images as they are, and take most of its
// time, which brings more when it goes into pixels. Freezing a fourth stage costs accuracy, and frozen norms help most with few labels.
func transferred(w Requirements) (all []network) {
	s := w.Start
	if p := w.Pictures; s.Stock && !w.Small && p.Train >= ample && (p.Side >= 320 || p.Long && p.Side >= 224) { // spare time goes into detail, if there is any
		all = append(all, network{s.Architecture, s.Width, 320, 3, 40})
	}
	for _, n := range []network{{size: 224, freeze: 3, least: 12}, {size: 192, freeze: 3, least: 8}, {size: 160, freeze: 3, least: 4}, {size: 128, freeze: 3, least: 3}, {size: 96, freeze: 3}} {
		wasted := n.size > s.Size || n.size > 128 && 4*n.size > 5*w.Pictures.Side || n.size > 160 && w.Small
		n.architecture, n.width = s.Architecture, s.Width
		if !wasted {
			all = append(all, n)
		}
	}
	if len(all) == 0 {
		return []network{{architecture: s.Architecture, width: s.Width, size: s.Size}}
	}
	return all
}

const (
	small   = 48  // pixels: below, networks for ImageNet's images see next to nothing
	least   = 28  // pixels: the smallest input of a network
	largest = 512 // and the largest
	ample   = 500 // images: the default recipe was tuned on more, and is cautious with fewer
	many    = 10000
)

// write begins the file afresh, with all that does not depend on the job's length.
func (r *Recipe) write() {
	r.file = file{}
	w, f := r.request, &r.file
	f.set("name", w.Name, "")
	labels := ofClasses(len(w.Pictures.Classes))
	if w.Task != "" {
		f.set("task", w.Task, "")
		labels = fmt.Sprintf(", %d of them labelled", w.Pictures.Targets)
	}
	f.set("dataset.train", w.Train, fmt.Sprintf("%d images%s", w.Pictures.Train, labels))
	if w.Test != "" {
		f.set("dataset.test", w.Test, fmt.Sprintf("%d more, held out from training to measure accuracy", w.Pictures.Held))
	} else if w.Spare != "" {
		f.set("dataset.test", w.Spare, fmt.Sprintf("%d more without labels, held out to compare the student with its teacher", w.Pictures.Spare))
	}
	if w.Validation != "" {
		f.set("dataset.validation", w.Validation, fmt.Sprintf("%d more, which choose the thresholds, so that the test images only measure", w.Pictures.Validation))
	}
	if w.Partial {
		f.set("dataset.partial", true, "some annotations leave classes unknown")
	}
	if w.Faces {
		f.set("dataset.faces", true, "they are faces, aligned for the teacher; the student remembers how")
	}
	if w.Refit != "" {
		f.set("dataset.refit", true, "once they have measured the student, its last steps learn them too")
		f.set("dataset.refit_sha256", w.Refit, "their checksum: no other test set is trained on")
	}
	if w.Teacher != nil {
		r.writeTeacher()
	}
	r.writeStudent()
	f.set("batch", r.plan.batch(), "images per step")
	f.set("lanes", r.plan.lanes, "parts of each batch, which workers and threads compute in parallel")
	if r.plan.projected {
		f.set("gradient_rank", GradientRank, "workers exchange projections of the gradients, since whole ones are slow at "+Rate(r.network()))
		if r.plan.lean {
			f.set("projection_rank", ProjectionRank, "the same for the layer that predicts the teacher's features")
		}
	}
	f.keys = append(f.keys, w.method().length)
	r.writeViews()
	r.writeLoss()
	r.writeOptimizer()
	f.set("checkpoint.every", 100, "")
	if w.Test != "" && w.Supervised() && w.method().samples {
		r.writeValidation()
		f.set("evaluate.quick", true, "evaluate on a sample at the end, which takes a minute instead of many")
		if w.baselines() {
			f.set("evaluate.brief", true, "and leave further metrics to worker eval")
		} else {
			f.set("evaluate.baselines", false, "there is no time to evaluate the untrained student too")
		}
		if w.bank() > 0 {
			f.set("evaluate.bank", w.bank(), "training images in that sample")
		}
	}
	f.set("evaluate.exemplars", 20, "images per class that the run keeps, so that coordinator update works without the others")
	if w.Previous != nil {
		r.writeUpdate()
	}
}

// validating is the number of held-out images that may steer the training.
func (w Requirements) validating() int {
	if w.Sealed || w.Validation != "" {
		return w.Pictures.Validation
	}
	return w.Pictures.Held
}

// writeValidation lets the held-out images rank the checkpoints and, if there are enough to show a trend, end the run.
func (r *Recipe) writeValidation() {
	const enough = 100
	w, f := r.request, &r.file
	if w.validating() == 0 || !w.traits().EndsEarly || w.Replaces { // whose features go on improving after its accuracy
		return
	}
	shared := w.validating() >= enough && r.plan.machines > 1
	if !shared { // the others would wait for the worker that scores the checkpoints
		f.set("checkpoint.metric", job.MetricHeldOut, "measured on the held-out images at each checkpoint")
		f.set("checkpoint.keep_best", 1, "also keep the best checkpoint; the student is always that of the last step")
	}
	if w.validating() >= enough {
		f.set("cooldown.patience", 6, "decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs")
	}
	if shared {
		f.set("cooldown.shared", true, "each worker scores a part of them")
	}
}

func ofClasses(n int) string {
	if n == 0 {
		return ", without labels"
	}
	return " of " + plural.Count(n, "class")
}

// writeModel names a model under a key, and its hash under another.
func (r *Recipe) writeModel(key, hashKey string, m *Model, why string) {
	if m.Licence != "" {
		why += "; licence: " + m.Licence
	}
	r.file.set(key, m.Location, why)
	if m.SHA256 != "" {
		r.file.set(hashKey, m.SHA256, "checksum of the weights; a mismatch is an error")
	}
}

// writeBoxesFile writes a teacher that is a file of another detector's boxes.
func (r *Recipe) writeBoxesFile() {
	m, f := r.request.Teacher, &r.file
	f.set("teacher.model", m.Location, "the boxes to learn from, taken from "+m.Architecture)
	f.set("teacher.sha256", m.SHA256, "their checksum; a mismatch is an error")
	f.set("teacher.head.fit", true, "they label the images that have no annotations")
	f.set("teacher.head.detect", true, "")
}

func (r *Recipe) writeTeacher() {
	w, f := r.request, &r.file
	if w.Teacher.file() && w.Detects {
		r.writeBoxesFile()
		return
	}
	if w.Teacher.file() && w.Teacher.SHA256 == "" {
		f.set("teacher.model", w.Teacher.Location, "the features to learn from")
	} else if w.Teacher.file() {
		f.set("teacher.model", w.Teacher.Location, "the features to learn from, copied from "+w.Teacher.Architecture)
		f.set("teacher.sha256", w.Teacher.SHA256, "their checksum; a mismatch is an error")
	} else {
		r.writeModel("teacher.model", "teacher.sha256", w.Teacher, "the trained network to learn from")
	}
	size, why := w.method().teacherSize(w)
	if size >= least && size <= largest { // without the key, a bare file of weights would see the student's size
		f.set("teacher.size", size, why)
	}
	if w.Int8 {
		why = "runs in int8 and int16, which is faster"
		if w.Change > 0 {
			why += fmt.Sprintf("; this changes its features on your images by %.1f%%", 100*w.Change)
		}
		f.set("teacher.quantized", true, why)
	}
	if w.Stored() && !w.Teacher.file() {
		f.set("teacher.once", true, "extract its features before training, and store them for the student to learn")
	}
	if w.Head {
		f.set("teacher.head.fit", true, "fit a classifier on its features that labels the images")
	}
	if w.Head && w.traits().SemiSupervised {
		f.set("teacher.head.information", 1, "also fit it to the unlabelled images, by prior mutual information")
	}
	if w.Head && w.Pictures.balance() == 1 {
		f.set("teacher.head.balance", 1, "images of rare classes count more")
	}
	if w.Labelled > 0 {
		f.set("teacher.head.labelled", w.Labelled, "labelled images that it has time to process")
	}
	if w.Prompt != "" {
		r.writeNames()
	}
	if w.Second != nil {
		r.writeSecond()
	}
}

func pooledTeacherSize(w Requirements) (size int, why string) {
	reduced := feature.InputSize(w.Teacher.Size, w.Teacher.Patch, w.Pictures.Side)
	size, why = w.Teacher.Size, "input size in pixels; it works best at the size that it was trained with"
	if general := w.Teacher.Outputs == 0 || w.Teacher.Outputs == 1000; general && !w.Teacher.Fixed && !w.answers() && !w.Replaces && size > reduced {
		size, why = reduced, fmt.Sprintf("input size in pixels; its native %d would be slower and add no detail", size)
	}
	return size, why
}

func (r *Recipe) writeNames() {
	w, f := r.request, &r.file
	f.set("teacher.head.prompt", w.Prompt, "prompt for the class names; try others with worker preview")
	if w.Descriptions != "" {
		f.set("teacher.head.descriptions", w.Descriptions, "read in place of these classes' names")
	}
	if w.Detects {
		r.writeDetector()
		return
	}
	f.set("teacher.head.refine", true, "make the scores of similar images agree")
	if w.Calibrate {
		f.set("teacher.head.calibrate", true, "correct the names' scores by the labels")
	}
	if w.Other != "" {
		f.set("teacher.head.other", w.Other, "the class of the images that no name fits")
	}
}

func (r *Recipe) writeSecond() {
	w, f := r.request, &r.file
	size, why := feature.InputSize(w.Second.Size, w.Second.Patch, w.Pictures.Side), "the head also takes this network's features"
	if w.Detects {
		size, why = min(cropSize, w.Second.Size), "names the boxes whose class is in doubt"
	}
	r.writeModel("teacher.second.model", "teacher.second.sha256", w.Second, why)
	f.set("teacher.second.size", size, "")
	if w.SecondInt8 {
		f.set("teacher.second.quantized", true, "")
	}
}

// answers reports whether the student learns the teacher's classes, for want of labels. Otherwise it learns its features.
func (w Requirements) answers() bool { return !w.Supervised() && w.Teacher.Outputs > 1 }

func (r *Recipe) writeStudent() {
	w, f := r.request, &r.file
	why := "small and fast"
	if r.net.architecture == "plain8" {
		why = fmt.Sprintf("for small images: yours have about %d pixels", w.Pictures.Side)
	}
	if w.folded() {
		f.set("student.architecture", r.net.architecture, "the layers are those of init")
	} else {
		f.set("student.architecture", r.net.architecture, why)
		f.set("student.width", r.net.width, "channel multiplier; wider is more accurate but slower")
	}
	w.method().writeInput(r)
	channels, why := 3, "colour"
	if w.Pictures.Channels == 1 && w.Start == nil {
		channels, why = 1, "all images are grey"
	} else if w.Start != nil && w.Start.Channels == 1 {
		channels, why = 1, "the initial weights expect grey images"
	}
	f.set("student.channels", channels, why)
	if w.Start != nil {
		r.writeModel("student.init", "student.init_sha256", w.Start, "initial weights")
	}
	if r.net.freeze > 0 {
		f.set("student.freeze", r.net.freeze, "number of early stages to freeze, which speeds up training")
	}
	if w.Replaces {
		f.set("student.replaces", true, "its features stay in the teacher's space, so that it can take the teacher's place")
		f.set("student.projection", false, "")
	}
	if w.transfers() && (!w.folded() || w.pyramid() > 0) {
		f.set("student.freeze_norms", true, "keep the pretrained batch norm statistics")
	}
	if share := w.rounding(); share > 0 {
		f.set("student.integer", share, "this last fraction of the steps rounds weights and activations to int8, as the chip will")
	}
}

func (r *Recipe) writeSize() {
	r.file.set("student.size", r.net.size, "input size in pixels; images are resized to it")
}

func (r *Recipe) writeViews() {
	w, f := r.request, &r.file
	if w.Replaces && w.Faces {
		f.set("views.policy", job.PolicyNested, "the student sees the teacher's view, with further changes")
	} else if w.live() {
		f.set("views.policy", job.PolicySame, "the student sees the same view as the teacher")
	}
	if crops := w.traits().Croppable; !crops && w.method().squashes {
		f.set("views.whole", true, "resize the images instead of cropping them, since any part may count")
	} else if crops && w.Pictures.Long {
		f.set("views.whole", true, "the images are far from square, so resize them instead of cropping")
	}
	if w.Pictures.Background != "" {
		f.set("views.background", w.Pictures.Background, "colour behind transparent areas")
	}
	if w.Pictures.Levels != [2]float64{} {
		f.set("views.levels", w.Pictures.Levels, "the values mapped to black and white in images with more than 8 bits")
	}
	view := "views.student."
	if w.live() {
		view = "views.teacher."
	}
	w.method().writeViews(r, view)
	r.writeNormalisation("student", w.Start, "the normalisation that the initial weights were trained with")
	if w.Replaces {
		r.writeNormalisation("teacher", w.Teacher, "the same as the student's")
	} else if w.Teacher != nil && !w.Teacher.file() {
		r.writeNormalisation("teacher", w.Teacher, "")
	}
}

// measured reports whether the images' exact values may be what the labels are about.
func (p Pictures) measured() bool { return p.Levels != [2]float64{} || p.Faint != [2]float64{} }

func (r *Recipe) writePooledViews(view string) {
	w, f := r.request, &r.file
	if !w.traits().Croppable {
		r.writeFlipAndJitter(view)
		return
	}
	least, light := 0.25, 0.4
	if w.transfers() { // which has few epochs, and one answer for all views of an image
		least, light = 0.5, 0.2
	}
	if r.net.size <= small { // a part of a small image, made larger, would be blurred
		f.set(view+"shift", 0.0625, "small random shifts")
	} else {
		f.set(view+"crop.scale", [2]float64{least, 1}, "random crops")
		f.set(view+"crop.ratio", [2]float64{0.75, 1.33}, "")
	}
	if w.Pictures.Sided {
		f.set(view+"flip", 0, "off, because a flipped image could belong to another class")
	} else {
		f.set(view+"flip", 0.5, "probability of a horizontal flip; use 0 if left and right matter")
	}
	if !w.Pictures.measured() && (r.net.size > small || w.Pictures.Train < many) { // of many small images the colours vary enough: more only slows the learning down
		f.set(view+"brightness", light, "random changes of brightness")
		f.set(view+"contrast", light, "")
		if w.Pictures.Channels == 3 && !w.transfers() {
			f.set(view+"saturation", 0.4, "")
			f.set(view+"hue", 0.05, "slight colour changes; use 0 if the exact colour matters")
		}
	}
}

// writeNormalisation sets that of a view whose network has these weights (nil: random ones), with a reason for keeping theirs ("": that needs no key).
func (r *Recipe) writeNormalisation(view string, m *Model, why string) {
	p := r.request.Pictures
	set := func(mean, std []float64, why string) {
		r.file.set("views."+view+".normalize.mean", mean, why)
		r.file.set("views."+view+".normalize.std", std, "")
	}
	known, inherits := m != nil && len(m.Mean) > 0, m == nil && p.Faint == [2]float64{} && r.request.Teacher != nil && len(r.request.Teacher.Mean) > 0
	const usual = 0.15 // a deviation below this was made for faint images already
	switch low, width := p.Faint[0], p.Faint[1]-p.Faint[0]; {
	case known && width > 0 && slices.Min(m.Std) > usual:
		var mean, std []float64
		for c := range m.Mean {
			mean, std = append(mean, short(low+width*m.Mean[c])), append(std, short(width*m.Std[c]))
		}
		set(mean, std, "the initial weights' normalisation, scaled to the narrow range of your images")
	case known && why != "":
		set(m.Mean, m.Std, why)
	case !known && !inherits && p.Std > 0:
		channels := p.Channels
		if m != nil {
			channels = cmp.Or(m.Channels, 3)
		}
		set(slices.Repeat([]float64{short(p.Mean)}, channels), slices.Repeat([]float64{short(p.Std)}, channels), "computed from your images")
	}
}

// short rounds to five decimals.
func short(v float64) float64 { return math.Round(v*1e5) / 1e5 }

func (r *Recipe) writeOptimizer() {
	if r.request.cutForChip() {
		r.writeCutOptimizer(chipRate)
		return
	}
	if r.request.Replaces {
		r.writeCutOptimizer(shrunkRate)
		return
	}
	f := &r.file
	name, why, rate := job.OptimizerMuon, "works best from random weights", r.request.method().rate
	if r.request.Start != nil {
		name, why, rate = job.OptimizerAdamW, "", 0.001
	}
	tuned := r.request.steady() || r.request.Faces && r.request.Start != nil
	if r.request.tunesFaces() {
		rate = r.request.faceRate()
	} else if r.request.folded() {
		rate = foldedRate
	} else if tuned {
		rate = r.request.Start.fineTuningRate()
	}
	f.set("optimizer.name", name, why)
	why = "the peak, between warm-up and decay"
	if factor := r.rateFactor(); factor > 1 {
		why += fmt.Sprintf("; %g for a batch of %d, scaled by the square root of the batch size", rate, r.request.smallest().batch())
		rate = short(rate * factor)
	}
	if highest := 0.004; r.request.transfers() && rate > highest {
		rate, why = highest, why+", up to the highest rate that was tried"
	}
	f.set("optimizer.learning_rate", rate, why)
	f.set("optimizer.weight_decay", 0.05, "")
	if r.request.steady() {
		f.set("optimizer.layer_decay", 0.1, "the first trained layer's share of that rate; early layers need less change")
	}
	if tuned {
		f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
	}
	if r.request.tunesFaces() {
		r.writeFaceOptimizer()
	}
}

// fineTuningRate returns the learning rate of the last layers. How much a network tolerates depends on its weights, so only those that were tried
// get a high one. With layer decay, it gains about 1.6 points over a uniform 0.0003.
func (m *Model) fineTuningRate() float64 {
	if m.tried() {
		return 0.002
	}
	return 0.0006
}

func (m *Model) tried() bool { return m.Stock && m.Architecture == "mobilenet_v3_large" }
