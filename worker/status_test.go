package main

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestReportStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		set, stop := reportStatus(5*time.Second, func(line string) { lines = append(lines, line) })
		for _, status := range []string{"a", "b", "c"} {
			set(status)
			<-time.After(4 * time.Second)
		}
		if stop(); !slices.Equal(lines, []string{"b (5s)", "c (10s)"}) {
			t.Errorf("%q", lines)
		}
	})
}
