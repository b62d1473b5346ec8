package task

import (
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/data/target"
)

// Labelling is the part of Traits that describes a task's labels.
type Labelling struct {
	// Noun is what one of a dataset's classes is called, such as "tag". It is empty if the labels do not name classes, as a quantity does not.
	Noun string

	// Phrase follows a count of images and says how they are labelled, given the dataset's classes: "with 3 tags". nil: "with labels".
	Phrase func(classes []string) string

	// TrainingPhrase replaces Phrase in the summary of a new job; nil: it does not.
	TrainingPhrase func(classes []string) string

	// Uninformative completes the sentence "all 20 labels ..." if nothing can be learned from some targets, and is otherwise empty. nil: AllSame.
	Uninformative func(targets []string) string

	// Partial says that a label can leave classes unsought; see target.Unsought.
	Partial bool

	// ObjectSizes measures the objects in some targets, as target.Sizes does. nil: the labels mark none.
	ObjectSizes func(targets []string) (small, large float64)
}

// Describe applies Phrase.
func (l Labelling) Describe(classes []string) string {
	if l.Phrase == nil {
		return "with labels"
	}
	return l.Phrase(classes)
}

// PhraseOf returns the Phrase that counts the classes after some words.
func PhraseOf(words, noun string) func(classes []string) string {
	return func(classes []string) string { return words + " " + plural.Count(len(classes), noun) }
}

// AllSame is an Uninformative for targets that are all equal.
func AllSame(targets []string) string {
	if slices.ContainsFunc(targets, func(t string) bool { return t != targets[0] }) {
		return ""
	}
	return "are the same; check that the right column was read (--label-columns)"
}

// AllEmpty is an Uninformative for targets of which none names a class.
func AllEmpty(targets []string) string {
	if slices.ContainsFunc(targets, func(t string) bool { return len(target.Shown(t)) > 0 }) {
		return ""
	}
	return "are empty; check that the annotations were saved, and exported with them"
}

// Recipe is the part of Traits from which `pupil init` chooses a job's settings. The zero value is cautious: the student sees whole images,
// which are at most flipped, for all of its epochs.
type Recipe struct {
	Croppable bool // a random crop keeps the image's label, so the student gets the usual crops and changes of colour
	Mixable   bool // a long run may blend pairs of images
	Jittered  bool // an image that is not Croppable keeps its label through changes of brightness and contrast

	EndsEarly      bool // the held-out images rank the checkpoints, and end a run that has stopped gaining
	LeastToHoldOut int  // labelled images, below which none is held out; 0: that depends on whether a teacher can cross-validate them

	Raced           bool // teachers are scored by accuracy, whose margin is known, so a small sample can choose one or show that none is of use
	SemiSupervised  bool // the teacher's head is also fitted to the unlabelled images, by prior mutual information
	Skewable        bool // the labels have a prior that can be kept apart from the evidence
	Solvable        bool // the last layer may start at zero, and a regression on the labels can fit it
	StudentFeatures bool // the head that labels those images also takes the untrained student's features

	// For a Dense student:
	SmallestObject int     // pixels that an object needs to be learned
	CoarseStride   bool    // a decoder of stride 8 will do for objects of that size
	Uniform        float64 // a teacher's cross-validated mIoU from which the annotations alone teach better than pseudo-labels; 0: they never do
}
