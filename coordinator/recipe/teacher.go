package recipe

import (
	"fmt"

	"pupil/coordinator/job"
	"pupil/internal/learn/feature"
	"pupil/internal/task/detector"
)

// Teacher returns the job's teacher as far as it decides the features and the head, and the settings of that teacher's plain view. The values are
// those of the job file, so its run will find the same features in the cache.
func (r *Recipe) Teacher() (job.Teacher, job.Views) {
	f := &r.file
	t := job.Teacher{
		Model: get[string](f, "teacher.model"), SHA256: get[string](f, "teacher.sha256"),
		Size: get[int](f, "teacher.size"), Quantized: get[bool](f, "teacher.quantized"),
		Head: job.Head{
			Fit: get[bool](f, "teacher.head.fit"), Labelled: get[int](f, "teacher.head.labelled"), Components: get[int](f, "teacher.head.components"),
			Information: float64(get[int](f, "teacher.head.information")), Balance: float64(get[int](f, "teacher.head.balance")),
			Prompt: get[string](f, "teacher.head.prompt"), Descriptions: get[string](f, "teacher.head.descriptions"),
			Refine: get[bool](f, "teacher.head.refine"), Calibrate: get[bool](f, "teacher.head.calibrate"), Other: get[string](f, "teacher.head.other"),
			Detect: get[bool](f, "teacher.head.detect"), Tiles: get[int](f, "teacher.head.tiles"), Unlabelled: get[int](f, "teacher.head.unlabelled"),
			Rescale: get[bool](f, "teacher.head.rescale"), Crops: get[int](f, "teacher.head.crops"), Open: get[bool](f, "teacher.head.open"),
			Trained: get[bool](f, "teacher.head.trained"), Native: get[bool](f, "teacher.head.native"), Outliers: get[bool](f, "teacher.head.outliers"),
		},
		Kept: job.Kept{Features: get[string](f, "teacher.kept.features"), SHA256: get[string](f, "teacher.kept.sha256")},
		Second: job.Second{
			Model: get[string](f, "teacher.second.model"), SHA256: get[string](f, "teacher.second.sha256"),
			Size: get[int](f, "teacher.second.size"), Quantized: get[bool](f, "teacher.second.quantized"),
		},
	}
	if r.request.keepsMaps() {
		t.Patches = patchComponents
	}
	v := job.Views{Whole: get[bool](f, "views.whole"), Background: get[string](f, "views.background"), Levels: get[[2]float64](f, "views.levels")}
	if mean := get[[]float64](f, "views.teacher.normalize.mean"); mean != nil {
		v.Teacher.Normalize = &job.Normalize{Mean: mean, Std: get[[]float64](f, "views.teacher.normalize.std")}
	}
	return t, v
}

// get returns a key's value, or zero if the file lacks the key.
func get[T any](f *file, path string) (value T) {
	for _, k := range f.keys {
		if k.path == path {
			return k.value.(T)
		}
	}
	return value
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
	size, why := w.teacherSize(w)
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
	if w.Kept.Features != "" {
		f.set("teacher.kept.features", w.Kept.Features, "its features of the images that a cascade has kept, which are not computed again")
		f.set("teacher.kept.sha256", w.Kept.SHA256, "their checksum; a mismatch is an error")
	}
	if w.Head {
		f.set("teacher.head.fit", true, "fit a classifier on its features that labels the images")
	}
	if w.Head && w.traits().SemiSupervised {
		if !w.mostlyUnsure() {
			f.set("teacher.head.information", 1, "also fit it to the unlabelled images, by prior mutual information")
		}
		if n := w.Pictures.labelled(); 0 < n && n < w.Pictures.Train && !w.Outdated {
			f.set("teacher.head.open", true, "but not to those that seem to be of other classes")
			if w.Kept.Features != "" || w.Previous != nil {
				f.set("teacher.head.outliers", true, "and give no class to those that are far from all labelled images")
			}
		}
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

func pooledTeacherSize(w brief) (size int, why string) {
	reduced := feature.InputSize(w.Teacher.Size, w.Teacher.Patch, w.Pictures.Side)
	size, why = nativeTeacherSize(w)
	if general := w.Teacher.Outputs == 0 || w.Teacher.Outputs == 1000; general && !w.Teacher.Fixed && !w.answers() && size > reduced {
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
		size, why = min(detector.CropSize, w.Second.Size), "names the boxes whose class is in doubt"
	}
	r.writeModel("teacher.second.model", "teacher.second.sha256", w.Second, why)
	f.set("teacher.second.size", size, "")
	if w.SecondInt8 {
		f.set("teacher.second.quantized", true, "")
	}
}

func nativeTeacherSize(w brief) (size int, why string) {
	return w.Teacher.Size, "input size in pixels; it works best at the size that it was trained with"
}
