package recipe

import (
	"cmp"

	"pupil/coordinator/internal/threshold"
	"pupil/internal/featurecache"
	"pupil/internal/task/patches"
)

// patchCost is the factor by which learning a teacher's patch features lengthens a step.
const patchCost = 1.03

// A student of classes can learn the teacher's patch features too, from a map that is stored with each view.

const (
	patchComponents = 256  // teacher.patches, as in methods/patch-features.yaml
	cellCost        = 1.06 // the factor by which they lengthen a step
)

// patchTeacher is the architecture whose patch features have taught more than its pooled ones. Those of DINOv2 have not (docs/loss.md).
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
	if t == nil || t.Architecture != patchTeacher || !w.Head || w.Weak || w.Unmapped || !w.knows("teacher.patches") || w.Kept.Features != "" || !w.fineTuned {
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
