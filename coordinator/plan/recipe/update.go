package recipe

import (
	"slices"

	"pupil/internal/job"
)

// This file holds what a job that continues a student does differently.

// Previous is what an update keeps of the student that it starts from.
type Previous struct {
	Job    *job.Spec // that trained it; nil: not known
	Taught bool      // the teacher is that of the Job
	Length int       // images that the update's steps take; 0: as many as there is time for
	Origin *Origin   // nil: the job starts from the student's own weights

	Renamed []string // as in student.renamed

	Exemplars bool // The old images are gone, but for a few of each class.

	// How it sees images, as in a job:
	Whole           bool
	Resize, Decoder int
	Aspect          float64
}

// Origin describes the weights that a student's first run started from, for an update that starts from them again.
type Origin struct {
	SHA256 string // as in student.origin
	Random bool
	Stock  bool // as in Model
}

// afresh reports whether an update starts from its Origin, and so gets the recipe of a first run.
func (w Requirements) afresh() bool {
	return w.Previous != nil && w.Previous.Origin != nil
}

// untrained reports whether the student starts from random weights.
func (w Requirements) untrained() bool {
	return w.Start == nil || w.afresh() && w.Previous.Origin.Random
}

// fromOrigin returns the start of an update that trains afresh: the old student's network and input, with weights that are no student's.
func (w Requirements) fromOrigin() *Model {
	start := *w.Start
	start.Stock, start.Tuned = w.Previous.Origin.Stock, false
	return &start
}

// HadWeakTeacher reports whether a job has given its teacher's features the weight of a weak one.
func HadWeakTeacher(old *job.Spec) bool {
	const weak = 2 // as in the methods' files
	return old.LearnsStored() && slices.ContainsFunc(old.Loss, func(t job.Term) bool { return t.Name == job.TermPriorMutualInformation && t.Weight <= weak })
}

// UpdateLength returns how many images the steps of an update take, given those of the first run and how many of all images have changed.
func UpdateLength(first, changed, all int) int {
	const (
		least, most = 0.15, 0.5 // of the first run
		epochs      = 2         // over the changed images, however short that was
		shortest    = 1500      // which a new class needs
	)
	share := min(max(float64(changed)/float64(all), least), most)
	return max(int(share*float64(first)), epochs*changed, min(first, shortest))
}

// updateLadder has the old student alone. If that is trained afresh, it gets the old job's stored views, as long as there is time to learn them.
func (w brief) updateLadder() []rung {
	const uses = 4 // epochs for each view
	plain := w.continued()
	if !w.afresh() || !w.classifies() || !w.Previous.Job.Views.Stored || !w.stores(w.Previous.Job.Views.Repeat) {
		return []rung{plain}
	}
	viewed := plain
	viewed.views = w.Previous.Job.Views.Repeat
	viewed.epochs = float64(uses * viewed.views)
	return []rung{viewed, plain}
}

// continued is the only student of an update.
func (w brief) continued() rung {
	n := rung{architecture: w.Start.Architecture, width: w.Start.Width, size: w.Start.Size}
	if s := w.Previous.Job; s != nil {
		if n.freeze = s.Student.Freeze; !w.comparesMaps() {
			n.trainSize = s.Student.TrainSize
		}
	} else {
		n.freeze = w.ladder[0].freeze
	}
	return n
}

// usesAllMinutes reports whether an update has been given its minutes to learn unlabelled images. The student starts so near its best that the held-out
// images would end the run long before.
func (w Requirements) usesAllMinutes() bool {
	return w.Previous != nil && w.Previous.Length == 0 && !w.afresh() && w.Head && !w.Pictures.allLabelled()
}

const asBefore = "as in the old job"

// writeUpdate replaces the recipe's choices by those that the previous student was trained with.
func (r *Recipe) writeUpdate() {
	w, p, f := r.request, r.request.Previous, &r.file
	if w.afresh() {
		f.set("student.continues", true, "the run ends by comparing the two")
		f.set("student.origin", p.Origin.SHA256, "start afresh, from the weights that the first run started from; they are in the same folder")
	} else {
		f.set("student.continues", true, "its classes keep their weights, and the run ends by comparing the two")
	}
	f.add("student.renamed", p.Renamed, "what the old student's classes have become")
	if w.dense {
		r.keepDecoder()
	} else if p.Whole || !w.Pictures.Whole { // else the edges have come to matter
		f.set("views.whole", p.Whole, asBefore)
	}
	if p.Job == nil {
		return
	}
	r.keepAugmentation(p.Job.Views)
	if p.Taught {
		r.keepTeacher(p.Job)
	}
}

// keepDecoder keeps the old scale, and the old learning rate too: a decoder learns a new class too slowly at a gentler one.
func (r *Recipe) keepDecoder() {
	p, f := r.request.Previous, &r.file
	f.set("student.resize", p.Resize, asBefore)
	f.set("student.aspect", p.Aspect, "")
	f.set("student.decoder", p.Decoder, "")
	if p.Job == nil {
		return
	}
	if f.add("student.letterbox", p.Job.Student.Letterbox, ""); p.Job.Optimizer.Name == job.OptimizerAdamW {
		f.set("optimizer.learning_rate", p.Job.Optimizer.LearningRate, asBefore)
	}
}

// keepAugmentation repeats an old job's, which its owner may have edited.
func (r *Recipe) keepAugmentation(old job.Views) {
	w, f, v, view := r.request, &r.file, old.Student, r.request.augmented()
	if old.Policy == job.PolicySame && w.Previous.Job.Teacher != nil && !w.Previous.Job.Looks() {
		v = old.Teacher
	}
	if r.rung.views > 0 {
		f.set(teacherView+"crop.scale", old.Teacher.Crop.Scale, asBefore)
		f.set(teacherView+"crop.ratio", old.Teacher.Crop.Ratio, "")
		f.set(teacherView+"flip", old.Teacher.Flip, "")
		f.set("views.mix", old.Mix, asBefore)
	} else if old.Stored { // the student's crops were parts of the teacher's
		v.Crop.Scale[0] = min(v.Crop.Scale[0], 0.5)
	}
	keep := func(path string, value, neutral any) {
		if value != neutral || f.index(path) >= 0 {
			f.set(path, value, asBefore)
		}
	}
	keep(view+"crop.scale", v.Crop.Scale, [2]float64{1, 1})
	keep(view+"crop.ratio", v.Crop.Ratio, [2]float64{1, 1})
	names := []string{"shift", "warp", "flip", "rotate", "brightness", "contrast", "saturation", "hue"}
	for i, value := range []float64{v.Shift, v.Warp, v.Flip, v.Rotate, v.Brightness, v.Contrast, v.Saturation, v.Hue} {
		keep(view+names[i], value, 0.0)
	}
	if v.Occlude.Probability > 0 {
		f.set(view+"occlude", v.Occlude, asBefore)
	}
	keep(view+"warp", v.Warp, 0.0)
	keep(view+"degrade", v.Degrade, job.Degrade{})
	keep("views.zoom", old.Zoom, 0.0)
	keep("views.turn", old.Turn, false)
	keep("views.paste", old.Paste, 0.0)
	keep("views.mosaic", old.Mosaic, 0.0)
	keep("views.mosaic_stop", old.MosaicStop, 0.0)
	keep("views.close_up", old.CloseUp, 0.0)
}

// keepTeacher lets the teacher see images as it did, so that its cached features hold, and gives it the same say.
func (r *Recipe) keepTeacher(old *job.Spec) {
	w, f := r.request, &r.file
	f.set("teacher.size", old.Teacher.Size, asBefore)
	if w.Second != nil {
		f.set("teacher.second.size", old.Teacher.Second.Size, "")
	}
	if n := old.Views.Teacher.Normalize; n != nil {
		f.set("views.teacher.normalize.mean", n.Mean, asBefore)
		f.set("views.teacher.normalize.std", n.Std, "")
	}
	at := slices.IndexFunc(old.Loss, func(t job.Term) bool { return t.Name == job.TermPriorMutualInformation })
	if w.Stored() && old.LearnsStored() && at >= 0 && !w.learnsPatches(r.rung) {
		f.set("loss.prior_mutual_information.weight", old.Loss[at].Weight, asBefore)
	}
}
