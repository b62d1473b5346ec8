// Package recipe chooses the training settings for a user's images. The result is a job file with a comment that explains each value. It does no I/O, so
// the same [Requirements] always give the same file.
//
// Start with method.go, which turns facts into a method. Each method's loss, views and optimiser are a file in the folder methods. The rest is the ladder of
// students, the ways to share a step, and their price in time. docs/recipe.md is the user's account of all that.
package recipe
