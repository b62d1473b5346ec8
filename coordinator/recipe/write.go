package recipe

import (
	"fmt"
	"math"

	"pupil/coordinator/internal/intent"
	"pupil/coordinator/job"
	"pupil/internal/base/plural"
)

const (
	small   = intent.SmallInput // pixels: below, networks for ImageNet's images see next to nothing
	least   = 28                // pixels: the smallest input of a network
	largest = 512               // and the largest
	ample   = 500               // images: the default recipe was tuned on more, and is cautious with fewer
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
	if !get[bool](f, "student.freeze_norms") && !w.imported && !w.Outdated {
		f.set("wide_statistics", true, "keeps the batch norms' small variances accurate with many lanes")
	}
	if bits := r.bits(r.plan); bits > 0 {
		f.set("gradient_bits", bits, "rounds the gradients, which saves traffic between the machines")
	}
	if r.plan.projected {
		f.set("gradient_rank", GradientRank, "workers exchange projections of the gradients, since whole ones are slow at "+Rate(r.network()))
		if r.plan.lean {
			f.set("projection_rank", ProjectionRank, "the same for the layer that predicts the teacher's features")
		}
	}
	f.keys = append(f.keys, w.length)
	r.writeViews()
	r.writeLoss()
	w.writeOptimizer(r)
	w.writeRest(r)
	f.set("checkpoint.every", 100, "")
	if w.Test != "" && w.Supervised() && w.samples {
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
	w.Best.write(f)
	if w.Previous != nil {
		r.writeUpdate()
	}
	f.preserve(w.Pictures.Matters)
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
	if w.validating() == 0 || !w.endsEarly {
		return
	}
	slow := 0 < r.rung.views && r.rung.views <= measuredViews // its student is known to gain to the end, but too slowly for so few images to show
	cools := w.validating() >= enough && !slow && !w.usesAllMinutes()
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
	if cools && shared {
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

// answers reports whether the student learns the teacher's classes, for want of labels. Otherwise it learns its features.
func (w Requirements) answers() bool { return !w.Supervised() && w.Teacher.Outputs > 1 }

func (r *Recipe) writeStudent() {
	w, f := r.request, &r.file
	why := "small and fast"
	if r.rung.architecture == "plain8" {
		why = fmt.Sprintf("for small images: yours have about %d pixels", w.Pictures.Side)
	}
	if w.imported {
		f.set("student.architecture", r.rung.architecture, "the layers are those of init")
	} else {
		f.set("student.architecture", r.rung.architecture, why)
		f.set("student.width", r.rung.width, "channel multiplier; wider is more accurate but slower")
	}
	w.writeInput(r)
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
	if r.rung.freeze > 0 {
		f.set("student.freeze", r.rung.freeze, "number of early stages to freeze, which speeds up training")
	}
	if w.fineTuned && (!w.imported || w.pyramid > 0) && w.stride == 0 {
		f.set("student.freeze_norms", true, "keep the pretrained batch norm statistics")
	}
	if share := w.rounding(); share > 0 {
		f.set("student.integer", share, "this last fraction of the steps rounds weights and activations to int8, as the chip will")
	}
}

func (r *Recipe) writeSize() {
	r.file.set("student.size", r.rung.size, "input size in pixels; images are resized to it")
	if size := r.rung.trained(); size < r.rung.size {
		r.file.set("student.train_size", size, "of its views in training, which are crops and so need fewer")
	}
}

// short rounds to five decimals.
func short(v float64) float64 { return math.Round(v*1e5) / 1e5 }
