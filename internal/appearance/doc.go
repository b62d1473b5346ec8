// Package appearance finds out from a sample of pictures how they must be prepared so that a network sees what tells them apart.
//
//	sample, err := appearance.Of(ctx, dataset)
//	found, err := sample.Survey(ctx)   // the background, the levels, and classes that are mirror images
//	alike, err := sample.Alike(ctx, view)
package appearance
