// Package source finds images and their labels in users' data: folders, archives, tar files, label files, Parquet, MNIST and CIFAR.
//
// [OpenParts] makes a [Source] of each split at a path or URL, and [Open] one of the whole. [List] lists images without asking for classes.
//
// Inside, a place is a tree of files (tree.go). Its folders are arranged into a view for each split (arrange.go), label files are looked
// for (tables.go), and the first layout that fits a view makes a source of it. A new layout is a file layout_NAME.go and a row in
// layouts.go; a new format of labels is a row in internal/data/labelfile/exports.go.
package source
