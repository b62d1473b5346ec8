package recipe

import (
	"cmp"
	"fmt"
	"slices"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/plural"
	"pupil/internal/job"
)

// The smallest and the largest input of a network, in pixels.
const least, largest = 28, 512

// write begins the file afresh, with all that does not depend on the job's length.
func (r *Recipe) write() {
	r.file = nil
	w, f := r.request, &r.file
	f.set("name", w.Name, "")
	f.add("task", w.Task, "")
	if r.writeDataset(); w.Teacher != nil {
		r.writeTeacher()
	}
	r.writeStudent()
	r.writeSharing()
	r.writeViews()
	r.writeMethod()
	r.writeNormalisation("student", w.Start, "the normalisation that the initial weights were trained with")
	if w.Replaces {
		r.writeNormalisation("teacher", w.Teacher, "the same as the student's")
	} else if w.Teacher != nil && !w.Teacher.file() {
		r.writeNormalisation("teacher", w.Teacher, "")
	}
	r.writeComparison()
	if r.writeEvaluation(); w.Previous != nil {
		r.writeUpdate()
	}
	f.preserve(w.Pictures.Matters)
}

func (r *Recipe) writeDataset() {
	w, p, f := r.request, r.request.Pictures, &r.file
	labels := " of " + plural.Count(len(p.Classes), "class")
	if w.Task != "" {
		labels = fmt.Sprintf(", %d of them labelled", p.Targets)
	} else if len(p.Classes) == 0 {
		labels = ", without labels"
	}
	f.set("dataset.train", w.Train, fmt.Sprintf("%d images%s", p.Train, labels))
	f.add("dataset.test", w.Spare, fmt.Sprintf("%d more without labels, held out to compare the student with its teacher", p.Spare))
	f.add("dataset.test", w.Test, fmt.Sprintf("%d more, held out from training to measure accuracy", p.Held))
	f.add("dataset.validation", w.Validation, fmt.Sprintf("%d more, which choose the thresholds, so that the test images only measure", p.Validation))
	f.add("dataset.partial", w.Partial, "some annotations leave classes unknown")
	f.add("dataset.assisted", w.Assisted, "some labels are accepted guesses, so the labels are not cross-validated")
	f.add("dataset.sites", w.Sites, "where the student will be used; some of the images are from there")
	f.add("dataset.faces", w.Faces, "they are faces, aligned for the teacher; the student remembers how")
	f.add("dataset.refit", w.Drawn != "" && w.refitPays(), "the classes are small, so the last steps learn these images too, once they have measured the student")
	f.add("dataset.refit_sha256", w.Drawn, "their checksum: any other test set has no part in the training")
}

// writeModel names a model under a key, and its hash under another.
func (r *Recipe) writeModel(key, hashKey string, m *Model, why string) {
	if m.Licence != "" {
		why += "; licence: " + m.Licence
	}
	r.file.set(key, m.Location, why)
	r.file.add(hashKey, m.SHA256, "checksum of the weights; a mismatch is an error")
}

func (r *Recipe) writeStudent() {
	w, n, f := r.request, r.rung, &r.file
	why := "small and fast"
	if w.imported {
		why = "the layers are those of init"
	} else if n.architecture == "plain8" {
		why = fmt.Sprintf("for small images: yours have about %d pixels", w.Pictures.Side)
	}
	if f.set("student.architecture", n.architecture, why); !w.imported {
		f.set("student.width", n.width, "channel multiplier; wider is more accurate but slower")
	}
	if w.Start != nil {
		f.add("student.widths", string(w.Start.Widths), "the channels that a cut has left to each layer")
	}
	if w.dense {
		r.writeDecoder()
	} else if f.set("student.size", n.size, "input size in pixels; images are resized to it"); n.trained() < n.size {
		f.set("student.train_size", n.trained(), "of its views in training, which are crops and so need fewer")
	}
	channels, why := 3, "colour"
	if w.Pictures.Channels == 1 && w.Start == nil && (w.Teacher == nil || w.Pictures.Std == 0) { // a teacher's normalisation needs the student's channels
		channels, why = 1, "all images are grey"
	} else if w.Start != nil && w.Start.Channels == 1 {
		channels, why = 1, "the initial weights expect grey images"
	}
	if f.set("student.channels", channels, why); w.Start != nil {
		r.writeModel("student.init", "student.init_sha256", w.Start, "initial weights")
	}
	f.add("student.draft", !w.Faces && !w.Replaces, "it will read large photographs at a fraction of their size, which is much faster")
	f.add("student.freeze", n.freeze, "number of early stages to freeze, which speeds up training")
	f.add("student.freeze_norms", (!w.imported && w.steady || w.fineTuned && w.pyramid > 0) && !w.yolox, "keep the pretrained batch norm statistics")
	f.add("student.zero_classifier", w.classifiesByDefault() && w.Start.Stock, "the new last layer starts at zero, which spares the pretrained features")
	if w.solves() {
		f.set("student.solve", threshold.MostSolved, "images, at most, to which the last layer is fitted again in the end, at their full size")
	}
	f.add("student.integer", w.rounding(), "this last fraction of the steps rounds weights and activations to int8, as the chip will")
}

// writeSharing writes the plan of a step, and holds the place of the job's length.
func (r *Recipe) writeSharing() {
	w, f := r.request, &r.file
	f.set("batch", r.plan.batch(), "images per step")
	f.set("lanes", r.plan.lanes, "parts of each batch, which workers and threads compute in parallel")
	f.add("wide_statistics", !get[bool](*f, "student.freeze_norms") && !w.imported, "keeps the batch norms' small variances accurate with many lanes")
	if f.add("gradient_bits", r.bits(r.plan), "rounds the gradients, which saves traffic between the machines"); r.plan.projected {
		f.set("gradient_rank", GradientRank, "workers exchange projections of the gradients, since whole ones are slow at "+Rate(r.network()))
	}
	if r.plan.lean {
		f.set("projection_rank", ProjectionRank, "the same for the layer that predicts the teacher's features")
	}
	if w.dense {
		f.set("steps", 1, "")
	} else {
		f.set("epochs", 1, "")
	}
}

// writeViews writes how the images are prepared, before the method augments them.
func (r *Recipe) writeViews() {
	w, p, f := r.request, r.request.Pictures, &r.file
	if w.live {
		f.set("views.policy", job.PolicySame, "the student sees the same view as the teacher")
	}
	switch {
	case !w.traits().Croppable:
		f.add("views.whole", !w.dense, "resize the images instead of cropping them, since any part may count")
	case p.Long:
		f.set("views.whole", true, "the images are far from square, so resize them instead of cropping")
	default:
		f.add("views.whole", p.Whole, "resize the images instead of cropping them, so that their edges count")
	}
	f.add("views.background", p.Background, "colour behind transparent areas")
	f.add("views.levels", p.Levels, "the values mapped to black and white in images with more than 8 bits")
}

// writeNormalisation sets that of a view whose network has these weights (nil: random ones), with a reason for keeping theirs ("": that needs no key).
func (r *Recipe) writeNormalisation(view string, m *Model, why string) {
	p, channels := r.request.Pictures, get[int](r.file, "student.channels")
	if m != nil && cmp.Or(m.Channels, 3) != channels { // a job cannot say that
		return
	}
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
		set(slices.Repeat([]float64{short(p.Mean)}, channels), slices.Repeat([]float64{short(p.Std)}, channels), "computed from your images")
	}
}

func (r *Recipe) writeEvaluation() {
	w, f := r.request, &r.file
	if f.set("checkpoint.every", 100, ""); w.Test != "" && w.Supervised() && !w.dense {
		r.writeValidation()
		f.set("evaluate.quick", true, "evaluate on a sample at the end, which takes a minute instead of many")
		if f.add("evaluate.brief", w.baselines(), "and leave further metrics to worker eval"); !w.baselines() {
			f.set("evaluate.baselines", false, "there is no time to evaluate the untrained student too")
		}
		f.add("evaluate.bank", w.bank(), "training images in that sample")
	}
	f.set("evaluate.exemplars", 20, "images per class that the run keeps, so that coordinator update works without the others")
	f.add("evaluate.quick_student", r.quickens(), "the student answers easy images from a quarter of the pixels, if that changes hardly any answer")
	f.add("evaluate.min_recall", w.MinRecall, "the student finds at least this share, by a threshold that the held-out images set")
	if w.Best.Model != "" {
		f.set("evaluate.best", w.Best.Model, "leave the student, the teacher or a cascade of the two in the folder best")
		f.add("evaluate.max_ms", w.Best.Milliseconds, "its mean time for an image, at most")
		f.add("evaluate.max_mb", w.Best.Megabytes, "its size, at most")
		f.add("evaluate.min_accuracy", w.Best.Accuracy, "the fastest model that should have this accuracy on new images is taken")
	}
}

// validating is the number of held-out images that may steer the training. Those from home cannot tell how far the student has come at a site.
func (w Requirements) validating() int {
	if w.Adapts {
		return 0
	}
	if w.Sealed || w.Validation != "" {
		return w.Pictures.Validation
	}
	return w.Pictures.Held - w.Pictures.HeldAtSites
}

// writeValidation lets the held-out images rank the checkpoints and, if there are enough to show a trend, end the run.
func (r *Recipe) writeValidation() {
	w, f := r.request, &r.file
	if w.validating() == 0 || !w.traits().EndsEarly || w.Replaces { // whose features go on improving after its accuracy
		return
	}
	slow := 0 < r.rung.views && r.rung.views <= threshold.MeasuredViews // its student is known to gain to the end, but too slowly for so few images to show
	cools := w.validating() >= threshold.TrendImages && !slow && !w.usesAllMinutes()
	shared := r.plan.machines > 1 && (cools || r.rung.views > 0)
	if !shared { // the others would wait for the worker that scores the checkpoints
		f.set("checkpoint.metric", job.MetricHeldOut, "measured on the held-out images at each checkpoint")
		f.set("checkpoint.keep_best", 1, "also keep the best checkpoint; the student is always that of the last step")
	}
	if cools {
		f.set("cooldown.patience", 6, "decay the learning rate and end early once the held-out images show no more gain; 0 runs all epochs")
	}
	if cools && r.rung.views > 0 {
		f.set("cooldown.every", max(30, int(r.rung.epochs)/30)*max(1, w.Pictures.Train/r.plan.batch()), "steps between their scores, far enough apart to show a slow gain")
	}
	f.add("cooldown.shared", cools && shared, "each worker scores a part of them")
}
