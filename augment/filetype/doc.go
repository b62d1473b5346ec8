// Package filetype distinguishes images from other files, by extension, or by their first bytes if the name is inconclusive. It recognises the files
// that operating systems leave next to images, and has advice for each unsupported format.
package filetype
