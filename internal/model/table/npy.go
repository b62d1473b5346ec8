package table

import "pupil/storage/npy"

// NPYHeader is that of version 1.0 (NEP 1): magic, version, length, and a Python dictionary that is filled up with blanks.
func NPYHeader(rows, columns int) []byte { return npy.Encode(rows, columns) }
