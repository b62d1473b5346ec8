// Package intent reads from a job's keys what its user means: which properties of the images must be preserved, and what an override implies for the
// keys that it does not name. docs/views.md has the rules.
package intent

import (
	"strings"

	"pupil/internal/data/matters"
	"pupil/internal/job"
	"pupil/internal/task/tasks"
)

const (
	// Uncropped are the properties that a crop changes.
	Uncropped = matters.Size | matters.Edges

	// MildestCrop is the least share of an image's area that a view shows, in the recipe whose crops are the largest. Larger ones count as none.
	MildestCrop = 0.7

	// SmallInput is the side in pixels up to which recipes shift images instead of cropping them.
	SmallInput = 48
)

// augmentations are the keys that change some properties, each with the value that turns it off. A key stands for itself below views, views.teacher
// and views.student.
var augmentations = []struct {
	key     string
	changes matters.Set
	off     any
}{
	{"flip", matters.Orientation, 0},
	{"warp", matters.Size, 0},
	{"rotate", matters.Orientation | matters.Edges, 0},
	{"turn", matters.Orientation, false},
	{"crop.scale", Uncropped, [2]float64{1, 1}},
	{"crop.ratio", Uncropped, [2]float64{1, 1}},
	{"zoom", matters.Size, 1},
	{"mosaic", matters.Size, 0},
	{"close_up", matters.Size, 0},
	{"shift", matters.Edges, 0},
	{"occlude", matters.Edges, map[string]int{"probability": 0}},
	{"brightness", matters.Colour, 0},
	{"contrast", matters.Colour, 0},
	{"saturation", matters.Colour, 0},
	{"hue", matters.Colour, 0},
	{"mix", matters.Colour, 0},
}

// Augmentation returns the properties that a job key changes, if any, and the value that turns the key off.
func Augmentation(key string) (changes matters.Set, off any) {
	for _, a := range augmentations {
		if strings.HasPrefix(key, "views.") && strings.Contains(key+".", "."+a.key+".") {
			return a.changes, a.off
		}
	}
	return 0, nil
}

// Matters returns the properties that a job preserves, though the recipe for its task would change them. A job that goes on from its student should
// preserve them too.
func Matters(s *job.Spec) matters.Set {
	kept, t := Kept(s), tasks.Traits(s.Task)
	if !t.Croppable || s.Dataset.Faces {
		kept &^= matters.Edges
	}
	if crops := t.Croppable && !s.Dataset.Faces && s.Student.Size > SmallInput; !crops && s.Views.Zoom != 1 {
		kept &^= matters.Size
	}
	if !t.Croppable && !t.Jittered || s.Views.Levels != [2]float64{} {
		kept &^= matters.Colour
	}
	return kept
}

// Kept returns the properties that no view of a job's student changes.
func Kept(s *job.Spec) matters.Set {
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
	if s.Views.Zoom > 1 || s.Views.CloseUp > 0 || s.Student.TrainSize > 0 && s.Student.TrainSize < s.Student.Size {
		kept &^= matters.Size
	}
	if !s.Views.Whole && tasks.Traits(s.Task).Croppable && !s.Dataset.Faces {
		kept &^= matters.Edges
	}
	return kept
}

// Preserved returns the properties that a view leaves as they are.
func Preserved(v job.View) (kept matters.Set) {
	if v.Flip == 0 && v.Rotate == 0 {
		kept |= matters.Orientation
	}
	if !crops(v) && v.Warp == 0 {
		kept |= matters.Size
	}
	if !crops(v) && v.Shift == 0 && v.Rotate == 0 && v.Occlude.Probability == 0 {
		kept |= matters.Edges
	}
	if v.Brightness == 0 && v.Contrast == 0 && v.Saturation == 0 && v.Hue == 0 {
		kept |= matters.Colour
	}
	return kept
}

// crops reports whether a view can show clearly less than the whole image.
func crops(v job.View) bool { return v.Crop.Scale[0] > 0 && v.Crop.Scale[0] <= MildestCrop }
