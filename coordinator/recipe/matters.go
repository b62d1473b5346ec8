package recipe

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"pupil/coordinator/job"
	"pupil/internal/data/matters"
	"pupil/internal/task/tasks"
)

// This file keeps a job's views from hiding what its labels depend on; docs/views.md has the rules.

// uncropped are the properties that a crop changes.
const uncropped = matters.Size | matters.Edges

// augmentations are the keys that change some properties, each with the value that turns it off. A key stands for itself below views, views.teacher
// and views.student.
var augmentations = []struct {
	key     string
	changes matters.Set
	off     any
}{
	{"flip", matters.Orientation, 0},
	{"rotate", matters.Orientation | matters.Edges, 0},
	{"turn", matters.Orientation, false},
	{"crop.scale", uncropped, [2]float64{1, 1}},
	{"crop.ratio", uncropped, [2]float64{1, 1}},
	{"zoom", matters.Size, 1},
	{"mosaic", matters.Size, 0},
	{"shift", matters.Edges, 0},
	{"occlude", matters.Edges, map[string]int{"probability": 0}},
	{"brightness", matters.Colour, 0},
	{"contrast", matters.Colour, 0},
	{"saturation", matters.Colour, 0},
	{"hue", matters.Colour, 0},
	{"mix", matters.Colour, 0},
}

// preserve turns off each of the file's augmentations that changes what matters, whichever kind of job has written it.
func (f *file) preserve(what matters.Set) {
	for i, k := range f.keys {
		for _, a := range augmentations {
			if what.Any(a.changes) && strings.HasPrefix(k.path, "views.") && strings.HasSuffix(k.path, "."+a.key) {
				f.keys[i].value, f.keys[i].why = a.off, "off, because "+(what&a.changes).Clause()
			}
		}
	}
}

// Changes returns the properties that the augmentation of a job key changes.
func Changes(key string) (changes matters.Set) {
	for _, a := range augmentations {
		if strings.HasPrefix(key, "views.") && strings.Contains(key+".", "."+a.key+".") {
			changes |= a.changes
		}
	}
	return changes
}

// withoutCrops returns a ladder for views that show all of an image. These enlarge nothing, so they must have the size of the student's input. Nor do
// they differ enough for the teacher to see several.
func (w brief) withoutCrops(ladder []rung) []rung {
	ladder = slices.DeleteFunc(slices.Clone(ladder), func(n rung) bool { return n.views > 0 })
	for i, n := range ladder {
		if n.trainSize > 0 && w.Previous == nil {
			ladder[i].size = n.trainSize
		} else if n.trainSize > 0 {
			ladder[i].trainSize = n.size
		}
	}
	return ladder
}

// MattersOf returns the properties that a job preserves, though the recipe for its task would change them. A job that goes on from its student should
// preserve them too.
func MattersOf(s *job.Spec) matters.Set {
	kept, t := Keeps(s), tasks.Traits(s.Task)
	switch {
	case t.Dense:
		return kept &^ matters.Edges
	case !t.Croppable && t.Jitter == 0:
		return kept & matters.Orientation
	case !t.Croppable, s.Dataset.Faces, s.Student.Size <= small:
		return kept &^ matters.Size &^ matters.Edges
	}
	return kept
}

// Keeps returns the properties that no view of a job's student changes.
func Keeps(s *job.Spec) matters.Set {
	kept := Preserved(s.Views.Student)
	if teacher := Preserved(s.Views.Teacher); s.Teacher != nil && (s.Views.Stored || !s.Looks()) {
		switch s.Views.Policy {
		case job.PolicySame:
			kept = teacher
		case job.PolicyNested:
			kept &= teacher
		}
	}
	if s.Views.Turn {
		kept &^= matters.Orientation
	}
	if s.Views.Zoom > 1 || s.Student.TrainSize > 0 && s.Student.TrainSize < s.Student.Size {
		kept &^= matters.Size
	}
	if !s.Views.Whole && !tasks.Traits(s.Task).Dense && !s.Dataset.Faces {
		kept &^= matters.Edges
	}
	return kept
}

// Preserved returns the properties that a view leaves as they are.
func Preserved(v job.View) (kept matters.Set) {
	if v.Flip == 0 && v.Rotate == 0 {
		kept |= matters.Orientation
	}
	if !crops(v) {
		if kept |= matters.Size; v.Shift == 0 && v.Rotate == 0 && v.Occlude.Probability == 0 {
			kept |= matters.Edges
		}
	}
	if v.Brightness == 0 && v.Contrast == 0 && v.Saturation == 0 && v.Hue == 0 {
		kept |= matters.Colour
	}
	return kept
}

// crops reports whether a view can show clearly less than the whole image.
func crops(v job.View) bool { return v.Crop.Scale[0] > 0 && v.Crop.Scale[0] <= mildestCrop }

// StudentView returns the augmentation of a recipe without a teacher.
func (r *Recipe) StudentView() (v job.View) {
	var spec job.Spec
	if data, err := r.Encode(); err == nil && yaml.Unmarshal(data, &spec) == nil {
		v = spec.Views.Student
	}
	return v
}
