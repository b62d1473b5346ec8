package recipe

import (
	"slices"

	"pupil/coordinator/job"
)

// This file holds what a job that continues a student does differently.

// Previous is what an update keeps of the student that it starts from.
type Previous struct {
	Job    *job.Spec // that trained it; nil: not known
	Taught bool      // the teacher is that of the Job
	Length int       // images that the update's steps take; 0: as many as there is time for

	// How it sees images, as in a job:
	Whole           bool
	Resize, Decoder int
	Aspect          float64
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

// continued is the only student of an update.
func (w brief) continued() rung {
	n := rung{architecture: w.Start.Architecture, width: w.Start.Width, size: w.Start.Size}
	if s := w.Previous.Job; s != nil {
		if n.freeze = s.Student.Freeze; w.knows("student.train_size") && !w.comparesMaps() {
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
	return w.Previous != nil && w.Previous.Length == 0 && w.Head && !w.Pictures.allLabelled()
}

const asBefore = "as in the old job"

// writeUpdate replaces the recipe's choices by those that the previous student was trained with.
func (r *Recipe) writeUpdate() {
	w, p, f := r.request, r.request.Previous, &r.file
	f.set("student.continues", true, "its classes keep their weights, and the run ends by comparing the two")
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
	if old.Stored { // the student's crops were parts of the teacher's
		v.Crop.Scale[0] = min(v.Crop.Scale[0], 0.5)
	}
	keep := func(path string, value, neutral any) {
		if value != neutral || f.index(path) >= 0 {
			f.set(path, value, asBefore)
		}
	}
	keep(view+"crop.scale", v.Crop.Scale, [2]float64{1, 1})
	keep(view+"crop.ratio", v.Crop.Ratio, [2]float64{1, 1})
	names := []string{"shift", "flip", "rotate", "brightness", "contrast", "saturation", "hue"}
	for i, value := range []float64{v.Shift, v.Flip, v.Rotate, v.Brightness, v.Contrast, v.Saturation, v.Hue} {
		keep(view+names[i], value, 0.0)
	}
	if v.Occlude.Probability > 0 {
		f.set(view+"occlude", v.Occlude, asBefore)
	}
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
	if w.Stored() && old.LearnsStored() && at >= 0 {
		f.set("loss.prior_mutual_information.weight", old.Loss[at].Weight, asBefore)
	}
}
