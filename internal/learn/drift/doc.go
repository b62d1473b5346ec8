// Package drift tells whether a set of images is from another site than a network's training images. It uses only their pooled features.
//
//	reference := drift.Fit(home, clinic)
//	set := reference.NewSet()
//	set.Add(features) // for each new image
//	another := set.Shift() > 1
//
// An image's residual is what remains of its standardised features without the centre of the nearest cluster of training images, and without the
// principal components. Those two hold most of what an image shows. The residuals of familiar images therefore point in unrelated directions, whatever
// their classes, while another site adds the same direction to all.
//
// The statistic is the mean cosine between the residuals of two different images, whose expected value does not depend on the size of the set.
// docs/unknown.md has the trials.
package drift
