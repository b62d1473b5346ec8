package progress_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/base/progress"
)

func TestReportStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines []string
		set, stop := progress.ReportStatus(func(line string) { lines = append(lines, line) })
		for _, status := range []string{"a", "b", "c"} {
			set(status)
			<-time.After(8 * time.Second)
		}
		if stop(); !slices.Equal(lines, []string{"b (11s)", "c (21s)"}) {
			t.Errorf("%q", lines)
		}
	})
}
