// Package feature says which features of an image are wanted, and stores them.
//
// A [Spec] names a model and how it sees images. Package extract computes such features, and a [Store] keeps them by the image's content: in a
// cluster's bucket, in the studio's folder, and in the user's cache (package featurecache).
package feature

// Spec is everything that an image's features depend on, besides the image and the kernels.
type Spec struct {
	Address string // of the model: a file, a folder, a URL or hf://OWNER/NAME
	Size    int    // of the input, in pixels; 0: the model's own
	Int8    bool   // compute in int8 and int16
	Whole   bool   // squash images to squares instead of cropping them

	// The features are the pooled ones, unless one of these is set.
	Projected bool // the output of the model's projection
	Logits    bool // the output of its classifier
	Map       bool // a vector for each patch or cell, [rows, columns, channels], rounded to float16
}

// InputSize is the size at which a general-purpose model should see images with a typical shorter side. For small images it is less than the model's
// own, which would take longer and show no more (docs/loss.md). patch is 0 for a convolutional network.
func InputSize(own, patch, side int) int {
	const reduced = 128
	if side > reduced || own <= reduced {
		return own
	}
	return reduced - reduced%max(1, patch)
}
