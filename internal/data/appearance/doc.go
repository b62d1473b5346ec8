// Package appearance analyses a sample of images to choose the preprocessing that keeps their differences visible to a network.
//
//	sample, err := appearance.Of(ctx, dataset)
//	found, err := sample.Survey(ctx)   // the background, the levels, and classes that are mirror images
//	alike, err := sample.Alike(ctx, view)
package appearance
