// Package trained builds a runnable network from trained weights: a file, a folder, a URL or the name of published weights. Package internal/zoo/weights lists
// the supported sources.
package trained
