// Package released records which job keys the released builds know, and for keys with a fixed set of values, which values (as KEY=VALUE).
//
// A build announces all that it has beyond the first release (job.Added). Two releases do not: 890fa17 announces nothing, and b87f006 leaves
// out most architectures and a metric. Their files here list what came with each of them, as job.Fields had it. They never change, and later
// releases need none.
package released

import (
	_ "embed"
	"slices"
	"strings"
)

var (
	//go:embed 890fa17.txt
	firstText string
	//go:embed b87f006.txt
	secondText string

	first, second = strings.Fields(firstText), strings.Fields(secondText)
)

// secondMark is the last addition before b87f006. A build that announces it supports all of that release.
const secondMark = "loss.*.features=map"

// Unknown returns the keys and values that a build does not support. build is its version, or "" if unknown. The version decides when the announcement was
// lost, as happens when a worker joins a coordinator of 890fa17.
func Unknown(keys []string, build string, announced []string) []string {
	hasSecond := build == "b87f006" || slices.Contains(announced, secondMark)
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return slices.Contains(first, key) || hasSecond && slices.Contains(second, key) || slices.Contains(announced, key)
	})
}
