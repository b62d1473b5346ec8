package wire

import (
	"fmt"

	"pupil/internal/base/plural"
)

// Fidelity says how closely a student that takes its teacher's place agrees with that teacher.
type Fidelity struct {
	Cosine       float64  `json:"cosine"`               // mean over the images, between the two networks' features
	Error        float64  `json:"error"`                // root mean square of the features' difference, over that of the teacher's features
	SameClass    *float64 `json:"same_class,omitempty"` // share of the images with the same top class; nil: the networks are no classifiers
	MultiplyAdds float64  `json:"multiply_adds"`        // the student's, as a share of the teacher's
	Images       int      `json:"images"`
	HeldOut      bool     `json:"held_out"` // the images are from dataset.test; otherwise they are training images
}

// Text is the comparison for a reader, with a final newline. It is empty for nil.
func (f *Fidelity) Text() string {
	if f == nil {
		return ""
	}
	images, class := "training image", ""
	if f.HeldOut {
		images = "held-out image"
	}
	if f.SameClass != nil {
		class = fmt.Sprintf("the same class for %.1f%%, and ", 100**f.SameClass)
	}
	return fmt.Sprintf("agreement on %s: %sa cosine of %.3f between their features\n", plural.Count(f.Images, images), class, f.Cosine)
}
