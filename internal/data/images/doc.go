// Package images is a list of encoded images with their labels, which are read as they are needed. They come from memory, from a packed dataset, or from
// what a user names (see package argument).
package images
