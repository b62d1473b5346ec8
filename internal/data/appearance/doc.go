// Package appearance analyses a sample of images to choose the preprocessing that keeps their differences visible to a network.
//
//	sample, err := appearance.Of(ctx, dataset)
//	found, err := sample.Survey(ctx)   // the background, the levels and the proportions
//	confusions, err := sample.Confusions(ctx, found, changes, network)
//	alike, err := sample.Alike(ctx, view)
package appearance
