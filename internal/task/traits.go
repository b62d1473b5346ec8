package task

import "pupil/internal/data/target"

// Traits are what a task declares about itself, as data. Code outside this package's folder reads them, and never asks for a task by its name.
type Traits struct {
	target.Kind // of its labels
	Labelling
	Recipe

	// ZeroThreshold is set if Options.Threshold replaces the thresholds of the calibration. It says what is wrong with 0, and what to do.
	ZeroThreshold string

	// Dense says that the logits are a map of the whole image, for which the student has a decoder. Otherwise they follow from its pooled features.
	Dense bool

	// Detected says that a detector can be the teacher, so that the names of the classes are enough to learn from. The task is then a scene.Detected.
	Detected bool

	// Compared names what an Agreement compares, as in "the same class" or "the values differ".
	Compared string

	// For the verdict on a Dense student:
	SavedBy    string                                   // the flags with which predict saves its answers as labels
	Calibrated func(c Calibration, byCount bool) string // a sentence about a calibration, which may be nil or a Counter's; nil: there is nothing to say
}
