// Package archive reads the archives that images come in: files with any common compression, and zip archives, including remote ones through range
// requests.
package archive
