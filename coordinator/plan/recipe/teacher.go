package recipe

import (
	"cmp"
	"fmt"

	"go.yaml.in/yaml/v3"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/job"
	"pupil/internal/learn/feature"
	"pupil/internal/learn/featurecache"
	"pupil/internal/task/detector"
	"pupil/internal/task/patches"
)

// Teacher returns the job's teacher as far as it decides the features and the head, and the settings of that teacher's plain view. The values are
// those of the job file, so its run will find the same features in the cache.
func (r *Recipe) Teacher() (job.Teacher, job.Views) {
	var s struct {
		Teacher job.Teacher
		Views   job.Views
	}
	data, _ := r.Encode()        // whoever writes the file reports its errors
	_ = yaml.Unmarshal(data, &s) // likewise
	if s.Teacher.Once = false; r.request.keepsMaps() {
		s.Teacher.Patches = patchComponents
	}
	return s.Teacher, job.Views{Whole: s.Views.Whole, Background: s.Views.Background, Levels: s.Views.Levels, Teacher: job.View{Normalize: s.Views.Teacher.Normalize}}
}

const (
	checksumNote = "their checksum; a mismatch is an error"
	rareNote     = "keep the classes' frequencies apart from the evidence, so that rare classes are found too"
)

func (r *Recipe) writeTeacher() {
	w, t, f := r.request, r.request.Teacher, &r.file
	switch {
	case t.file() && w.Detects:
		f.set("teacher.model", t.Location, "the boxes to learn from, taken from "+t.Architecture)
		f.set("teacher.sha256", t.SHA256, checksumNote)
		f.set("teacher.head.fit", true, "they label the images that have no annotations")
		f.set("teacher.head.detect", true, "")
		return
	case t.file() && t.SHA256 == "":
		f.set("teacher.model", t.Location, "the features to learn from")
	case t.file():
		f.set("teacher.model", t.Location, "the features to learn from, copied from "+t.Architecture)
		f.set("teacher.sha256", t.SHA256, checksumNote)
	default:
		r.writeModel("teacher.model", "teacher.sha256", t, "the trained network to learn from")
	}
	if size, why := w.teacherSize(); size >= least && size <= largest { // without the key, a bare file of weights would see the student's size
		f.set("teacher.size", size, why)
	}
	why := "runs in int8 and int16, which is faster"
	if w.Change > 0 {
		why += fmt.Sprintf("; this changes its features on your images by %.1f%%", 100*w.Change)
	}
	f.add("teacher.quantized", w.Int8, why)
	f.add("teacher.once", w.Stored() && !t.file(), "extract its features before training, and store them for the student to learn")
	f.add("teacher.kept.features", w.Kept.Features, "its features of the images that a cascade has kept, which are not computed again")
	f.add("teacher.kept.sha256", w.Kept.SHA256, checksumNote)
	if w.Head {
		r.writeHead()
	}
	if w.Second != nil {
		size, why := feature.InputSize(w.Second.Size, w.Second.Patch, w.Pictures.Side), "the head also takes this network's features"
		if w.Detects {
			size, why = min(detector.CropSize, w.Second.Size), "names the boxes whose class is in doubt"
		}
		r.writeModel("teacher.second.model", "teacher.second.sha256", w.Second, why)
		f.set("teacher.second.size", size, "")
		f.add("teacher.second.quantized", w.SecondInt8, "")
	}
}

// teacherSize returns the pixels of the teacher's input.
func (w brief) teacherSize() (size int, why string) {
	t := w.Teacher
	general := (t.Outputs == 0 || t.Outputs == 1000) && !t.Fixed && !w.answers() && !w.Replaces
	switch reduced := feature.InputSize(t.Size, t.Patch, w.Pictures.Side); {
	case w.Detects:
		return w.Pictures.Frame.TeacherSize, "input size in pixels; less than its own, which is faster and enough for large objects"
	case w.dense:
		return w.Pictures.Frame.TeacherSize, "input size in pixels; more give it more patches, and take longer"
	case w.Faces:
		return t.Size, "input size in pixels, at which the faces were aligned"
	case general && reduced < t.Size:
		return reduced, fmt.Sprintf("input size in pixels; its native %d would be slower and add no detail", t.Size)
	}
	return t.Size, "input size in pixels; it works best at the size that it was trained with"
}

func (r *Recipe) writeHead() {
	w, p, f := r.request, r.request.Pictures, &r.file
	f.set("teacher.head.fit", true, "fit a classifier on its features that labels the images")
	f.add("teacher.head.own", w.OwnHead, "but answer by the teacher's own last layer, which did as well or better")
	if w.traits().SemiSupervised {
		f.set("teacher.head.information", 1, "also fit it to the unlabelled images, by prior mutual information")
		open := p.labelled() > 0 && !p.allLabelled() && !w.OnlyExamples
		f.add("teacher.head.open", open, "but not to those that seem to be of other classes")
		f.add("teacher.head.clusters", w.Adapts, "at a site, check the classes against the images' clusters")
		f.add("teacher.head.outliers", open && (w.Kept.Features != "" || w.Previous != nil), "and give no class to those that are far from all labelled images")
		f.add("teacher.head.check_claims", open && w.skewed(threshold.Uneven), "and keep a class with many labels from taking the images of one with few")
	}
	f.add("teacher.head.label_prior", w.keepsPrior(), rareNote)
	f.add("teacher.head.balance", int(w.balance()), "images of rare classes count more")
	f.add("teacher.head.labelled", w.Labelled, "labelled images that it has time to process")
	if w.Prompt == "" {
		return
	}
	f.set("teacher.head.prompt", w.Prompt, "prompt for the class names; try others with worker preview")
	f.add("teacher.head.descriptions", w.Descriptions, "read in place of these classes' names")
	if w.Detects {
		r.writeDetector()
		return
	}
	f.set("teacher.head.refine", true, "make the scores of similar images agree")
	f.add("teacher.head.calibrate", w.Calibrate, "correct the names' scores by the labels")
	f.add("teacher.head.other", w.Other, "the class of the images that no name fits")
}

// writeDetector writes the head of a teacher that finds objects by their names.
func (r *Recipe) writeDetector() {
	w, f := r.request, &r.file
	f.set("teacher.head.detect", true, "the teacher finds the objects that the prompt names")
	f.add("teacher.head.trained", w.Teacher.Finds, "among its own classes")
	f.add("teacher.head.native", w.Teacher.Finds && !w.Teacher.Student, "with its makers' letterbox and suppression of overlaps")
	f.add("teacher.head.crowds", w.Teacher.Finds, "objects of other classes cannot crowd out those of the job")
	f.add("teacher.head.rescale", w.Pictures.Frame.TeacherSize > 0, "correct its boxes for the smaller input")
	if w.Second != nil {
		f.set("teacher.head.crops", detector.UsualCrops, "the most boxes in an image that the second teacher names")
	}
	if tiles := w.Pictures.Frame.Tiles; tiles > 1 {
		f.set("teacher.head.tiles", tiles, "it also sees each image in so many tiles along each side, since the objects are small")
	}
	f.add("teacher.head.unlabelled", w.Unlabelled, "unlabelled images that it has time to process; the student learns only these")
}

// A student of classes can learn the teacher's patch features too, from a map that is stored with each view.

const (
	patchComponents = 256  // teacher.patches, as in methods/patch-features.yaml
	cellCost        = 1.16 // the factor by which they lengthen a step
)

// patchTeacher is the architecture whose patch features have taught more than its pooled ones. Those of DINOv2 have not (docs/results.md).
const patchTeacher = "siglip"

// mapBytes is the disk that the teacher's maps take for so many views of each image.
func (w brief) mapBytes(views int) float64 {
	size, _ := w.teacherSize()
	return patches.Grid{Side: size / w.Teacher.Patch, Channels: w.Teacher.Features}.StoredBytes(views * (w.Pictures.Train + w.Pictures.Held))
}

// keepsMaps reports whether the teacher is to keep the maps of the plain images. That is decided before its trials, so that it sees no image twice. The maps
// reach the run through the feature cache, of which they may take half.
func (w brief) keepsMaps() bool {
	t := w.Teacher
	if t == nil || t.Architecture != patchTeacher || !w.Head || w.Weak || w.Unmapped || w.Kept.Features != "" || !w.fineTuned {
		return false
	}
	w.Distils = true // unless the trials find it Weak
	return w.classifies() && w.mapBytes(1) <= min(threshold.MapBytes, float64(cmp.Or(w.FeatureCache, featurecache.DefaultSize))/2)
}

// learnsPatches reports whether the student of a rung learns the teacher's maps. Where they would take too much disk, it learns the pooled features.
func (w brief) learnsPatches(n rung) bool {
	if !w.keepsMaps() || !w.Stored() || !w.classifies() {
		return false
	}
	bytes := w.mapBytes(max(1, n.views))
	return bytes <= threshold.MapBytes && (w.Cache == 0 || 2*bytes <= float64(w.Cache))
}
