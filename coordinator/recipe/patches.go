package recipe

import (
	"cmp"

	"pupil/coordinator/job"
	"pupil/internal/featurecache"
	"pupil/internal/task/patches"
)

// patchCost is the factor by which learning a teacher's patch features lengthens a step.
const patchCost = 1.03

// patchFeatures adds the term that learns the teacher's patch features.
func (l *lossWriter) patchFeatures() {
	l.set("teacher.head.fit", true, "the teacher sees each image once, before the first step")
	l.set("teacher.head.components", l.Components, "principal components of its patch features, which the student learns")
	path := l.term(job.TermPriorMutualInformation, "match the teacher's patch features")
	l.set(path+"features", job.FeaturesMap, "")
	l.set(path+"standardize", false, "the components are standardised already")
	l.set(path+"start.kl", 1, "relative weight of the KL term that comes with it")
	l.set(path+"weight", 5, "its gradient is small beside that of the annotations")
}

// A student of classes can learn the teacher's patch features too, from a map that is stored with each view.

const (
	patchComponents = 256  // teacher.patches
	cellCost        = 1.06 // the factor by which they lengthen a step
	mostMapBytes    = 4e9  // of a job
)

// patchTeacher is the architecture whose patch features have taught more than its pooled ones. Those of DINOv2 have not (docs/loss.md).
const patchTeacher = "siglip"

// mapBytes is the disk that the teacher's maps take for so many views of each image.
func (w brief) mapBytes(views int) float64 {
	size, _ := w.teacherSize(w)
	return patches.Grid{Side: size / w.Teacher.Patch, Channels: w.Teacher.Features}.StoredBytes(views * (w.Pictures.Train + w.Pictures.Held))
}

// keepsMaps reports whether the teacher is to keep the maps of the plain images. That is decided before its trials, so that it sees no image twice. The maps
// reach the run through the feature cache, of which they may take half.
func (w brief) keepsMaps() bool {
	t := w.Teacher
	if t == nil || t.Architecture != patchTeacher || !w.Head || w.Weak || w.Unmapped || w.OlderLoss || w.Kept.Features != "" || !w.fineTuned {
		return false
	}
	w.Distils = true // unless the trials find it Weak
	return w.classifies() && w.mapBytes(1) <= min(mostMapBytes, float64(cmp.Or(w.FeatureCache, featurecache.DefaultSize))/2)
}

// learnsPatches reports whether the student of a rung learns the teacher's maps. Where they would take too much disk, it learns the pooled features.
func (w brief) learnsPatches(n rung) bool {
	if !w.keepsMaps() || !w.Stored() || !w.classifies() {
		return false
	}
	bytes := w.mapBytes(max(1, n.views))
	return bytes <= mostMapBytes && (w.Cache == 0 || 2*bytes <= float64(w.Cache))
}

// cells adds the term that compares each cell of the student's last map with the teacher's patches under it, and returns the prefix of its keys. The
// cosine beat mutual information and KL there (docs/loss.md).
func (l *lossWriter) cells() string {
	l.set("teacher.patches", patchComponents, "also store its patch features, and teach so many of their principal components")
	path := l.term(job.TermCosine, "match the teacher's patch features")
	l.set(path+"features", job.FeaturesMap, "each cell of the student's last map learns the patches under it")
	l.set(path+"standardize", false, "the components are scaled already")
	return path
}
