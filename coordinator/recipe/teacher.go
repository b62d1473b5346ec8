package recipe

import "pupil/coordinator/job"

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
			Rescale: get[bool](f, "teacher.head.rescale"), Crops: get[int](f, "teacher.head.crops"),
		},
		Second: job.Second{
			Model: get[string](f, "teacher.second.model"), SHA256: get[string](f, "teacher.second.sha256"),
			Size: get[int](f, "teacher.second.size"), Quantized: get[bool](f, "teacher.second.quantized"),
		},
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
