package task

// Traits are what a task declares about itself, as data. Code outside this package's folder reads them, and never asks for a task by its name.
type Traits struct {
	Labelling
	Recipe

	// MultiLabel says that any number of the logits' names can apply to an image.
	MultiLabel bool

	// ZeroThreshold is set if Options.Threshold replaces the thresholds of the calibration. It says what is wrong with 0, and what to do.
	ZeroThreshold string

	// Dense says that the logits are a map of the whole image, for which the student has a decoder. Otherwise they follow from its pooled features.
	Dense bool

	// ByClass says that an image's label is one of its dataset's classes. Otherwise the label is the image's target, which only the task can read.
	ByClass bool

	// Compared names what an Agreement compares, as in "the same class" or "the values differ".
	Compared string

	// For the verdict on a Dense student:
	SavedBy    string                   // the flags with which predict saves its answers as labels
	Calibrated func(Calibration) string // a sentence about a calibration, which may be nil; nil: there is nothing to say
}
