// Package bmp reads all Windows variants of BMP. It decodes run-length encoded and 16-bit files itself, and leaves the rest to golang.org/x/image/bmp.
package bmp
