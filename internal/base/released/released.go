// Package released records which job keys the released builds know, and for keys with a fixed set of values, which values (as KEY=VALUE). The file of a
// release lists what came with it, as job.Fields had it, and never changes.
//
// A build announces all that it has beyond the first release (job.Added). Two releases do not: 890fa17 announces nothing, and b87f006 leaves
// out most architectures and a metric.
package released

import (
	"embed"
	"slices"
	"strings"
)

//go:embed *.txt
var files embed.FS

// Releases are in order, the oldest first.
var Releases = []string{"0.1.0", "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0"}

// since has the index of the release that each key came with.
var since = func() map[string]int {
	all := map[string]int{}
	for i, release := range slices.Backward(Releases) {
		text, _ := files.ReadFile(release + ".txt") // a test finds a missing one
		for key := range strings.FieldsSeq(string(text)) {
			all[key] = i
		}
	}
	return all
}()

// After returns those of some keys and values that a release lacks.
func After(release string, keys []string) []string {
	last := slices.Index(Releases, release)
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		first, known := since[key]
		return known && first <= last
	})
}

// Flagged returns the keys that the planner's two deprecated flags stand for: those after release 0.6.0, and those after 0.7.0.
func Flagged(keys []string, afterSixth, afterSeventh bool) []string {
	switch {
	case afterSixth:
		return After("0.6.0", keys)
	case afterSeventh:
		return After("0.7.0", keys)
	}
	return nil
}

// secondMark is the last addition before b87f006. A build that announces it supports all of that release.
const secondMark = "loss.*.features=map"

// Unknown returns the keys and values that a build does not support. build is its version, or "" if unknown. The version decides when the announcement was
// lost, as happens when a worker joins a coordinator of 890fa17.
func Unknown(keys []string, build string, announced []string) []string {
	release := Releases[0]
	if build == "b87f006" || slices.Contains(announced, secondMark) {
		release = Releases[1]
	}
	return slices.DeleteFunc(After(release, keys), func(key string) bool { return slices.Contains(announced, key) })
}
