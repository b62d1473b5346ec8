// Package argument finds the images that a user names: files, folders, globs, objects and prefixes in buckets, packed datasets, tar files, and standard
// input.
//
//	set, err := argument.Open(ctx, []string{"cat.jpg", "photos/", "s3://bucket/faces"}, os.Stdin)
//	for item, err := range set.All(ctx) {
//		...
//		data, err := item.Read(ctx) // encoded
//	}
//
// Images come in a fixed order: that of the arguments, within a folder or a prefix sorted by path. The class of an image is its label in a packed
// dataset, or its folder below the argument, when all are in such folders. [OpenLabelled] also finds label files, splits and the other layouts.
package argument
