package progress_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"pupil/internal/base/progress"
)

func TestLog(t *testing.T) {
	for seconds, want := range map[int]int{9: 0, 240: 8, 900: 13} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			m := progress.New(&out, false, "extracting features", "images")
			for done := range seconds {
				m.Set(done, 1000)
				<-time.After(time.Second)
			}
			lines := slices.Collect(strings.Lines(out.String()))
			if len(lines) != want || want > 0 && lines[0] != "extracting features: 10 of 1000 images  ETA 16m30s\n" {
				t.Errorf("in %d s: %q", seconds, lines)
			}
		})
	}
}

func TestAmount(t *testing.T) {
	for total, want := range map[int]string{0: "2000 kB", 3000: "2000 of 3000 kB", 88_000: "2 of 88 MB"} {
		if got := progress.Amount(2000, total, "kB"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A bar takes reports and notices at once, and loses no notice, not even one just before its end.
func TestBarUnderLoad(t *testing.T) {
	var out strings.Builder
	var want []string
	m := progress.New(&out, true, "reading", "images")
	m.Set(0, 5000)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for done := range 5000 {
			m.Set(done+1, 5000)
		}
	})
	for i := range 200 {
		want = append(want, fmt.Sprint("notice ", i))
		m.Notice(want[i])
	}
	reporter.Wait()
	m.Notice("notice 200")
	m.Close()
	m.Close()
	m.Notice("after the end")
	m.Set(1, 1)
	got := regexp.MustCompile(`notice \d+`).FindAllString(out.String(), -1)
	if !slices.Equal(got, append(want, "notice 200")) || !strings.Contains(out.String(), "of 5000 images") || !strings.HasSuffix(out.String(), "after the end\n") {
		t.Errorf("got %q", out.String())
	}
}
