// Package model builds a runnable network from trained weights: a file, a folder, a URL or the name of published weights. Package storage/weights lists
// the supported sources.
package model
