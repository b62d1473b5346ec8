// Package plural formats counts with English plurals.
package plural

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"
)

// Count is a number with its noun, which is given in the singular and has a regular plural: "1 class", "2 classes", "0 identities".
func Count[N ~int | ~int64 | ~uint32 | ~uint64](n N, noun string) string {
	switch {
	case n == 1:
	case strings.HasSuffix(noun, "s"), strings.HasSuffix(noun, "x"):
		noun += "es"
	case strings.HasSuffix(noun, "ty"), strings.HasSuffix(noun, "ry"):
		noun = strings.TrimSuffix(noun, "y") + "ies"
	default:
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

// Word is the form of a word that goes with a number.
func Word[N ~int | ~int64 | ~float64](n N, one, more string) string {
	if n == 1 {
		return one
	}
	return more
}

// Bytes writes an amount of memory or disk, such as 88 MB or 2.1 GB.
func Bytes(n int64) string { return humanize.Bytes(uint64(max(0, n))) }
