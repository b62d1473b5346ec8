package testfile

import (
	"slices"
	"strings"
	"testing"
)

// Promised checks that lines has every line of a file, which records an interface of the releases. With update, it adds the new lines to the file, but
// never removes one.
func Promised(t testing.TB, file string, lines []string, update bool) {
	t.Helper()
	now := slices.Sorted(slices.Values(lines))
	all := slices.Clone(now)
	for line := range strings.Lines(string(Read(t, file))) {
		line = strings.TrimSuffix(line, "\n")
		if _, found := slices.BinarySearch(now, line); !found {
			t.Errorf("%q has gone; docs/guarantees.md promises that it stays", line)
			all = append(all, line)
		}
	}
	if update {
		slices.Sort(all)
		Write(t, file, []byte(strings.Join(slices.Compact(all), "\n")+"\n"))
	}
}
