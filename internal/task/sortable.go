package task

import "pupil/internal/data/target"

// Sortable is a Prediction by which images can be sorted into folders or given keywords.
type Sortable interface {
	// Labels says what the image shows.
	Labels() Findings

	// Expected returns the names of the labels that would be right, and of those about which the truth says nothing.
	Expected(t Truth) (right, unknown []string, err error)
}

// Findings are the labels of an image, which may be none.
type Findings struct {
	Labels []Label
	None   bool // the image is unlike the training images, so the labels mean little
}

// Label is a class, a tag, a kind of object or a range of numbers.
type Label struct {
	Name       string
	Confidence float64 // from 0 to 1; higher ones are right more often
}

// Locator is a Prediction that says where its objects are.
type Locator interface {
	// Objects lists them, the most certain first, with the size of the upright image.
	Objects() (objects []Object, width, height int)
}

// Object is a label with a place.
type Object struct {
	Label
	Box target.Rect // as fractions of the image
}
