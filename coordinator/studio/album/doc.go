// Package album keeps a live view of a folder of images that someone is labelling: a subfolder for each class, and [Unsorted] for the rest. The folder
// is the only record of the labels. This package reads it, and never changes it.
//
// [Album.Run] has three goroutines, which follow the folder at their own pace:
//
//	look     has the teacher compute the features of new images, and stores them    extract.go, ledger.go
//	sort     guesses classes, and estimates the accuracy; within a second of a change  sort.go
//	review   finds wrong labels, duplicates and outliers, when things are quiet        review.go
//
// Their results are kept by an image's content or path, so [Album.Board] can combine the newest of each with the folder as it is now.
package album
