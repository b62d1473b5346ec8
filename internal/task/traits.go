package task

import "pupil/internal/data/target"

// Traits are what a task declares about itself, as data. Code outside this package's folder reads them, and never asks for a task by its name.
type Traits struct {
	target.Kind // of its labels
	Labelling
	Recipe
	Description

	// ZeroThreshold is set if Options.Threshold replaces the thresholds of the calibration. It says what is wrong with 0, and what to do.
	ZeroThreshold string

	// Dense says that the logits are a map of the whole image, for which the student has a decoder. Otherwise they follow from its pooled features.
	Dense bool

	// Detected says that a detector can be the teacher, so that the names of the classes are enough to learn from. The task is then a scene.Detected.
	Detected bool

	// Compared names what an Agreement compares, as in "the same class" or "the values differ".
	Compared string

	// SavedBy names the flags with which predict saves a Dense student's answers as labels.
	SavedBy string

	// Calibrated returns a sentence about a Dense student's calibration, which may be nil. images names those that were to choose the calibration, and is ""
	// for a Counter's. The function is nil if there is nothing to say.
	Calibrated func(names []string, c Calibration, images string) string

	// Uncalibrated says why some targets cannot choose a calibration, or returns "" if they can. The function may be nil.
	Uncalibrated func(targets []string) string
}

// Description has the words for a model's card.
type Description struct {
	Pipeline string // the task's name on the Hugging Face hub; "": it has none there
	Answer   string // completes "This model takes an image, and gives"

	Measure, Counted string // name the Value and the Count of a class's Part
}
