// Package source finds pictures and their labels in what people have: folders, archives, tar files, tables of labels, and the files of
// MNIST and CIFAR.
//
// [Open] makes a [Source] of a path or URL. [Splits] finds the parts for training and tests, and [List] lists pictures without asking for
// classes.
//
// Inside, a place is a tree of files (tree.go), and the first layout that fits makes a source of it. A new layout is a file layout_NAME.go
// and a row in layouts.go.
package source
