package progress

import (
	"sync"
	"sync/atomic"
	"time"
)

// ReportStatus prints the newest text that was given to set, at the pace of a log and until stop returns. Short work prints nothing.
func ReportStatus(show func(string)) (set func(string), stop func()) {
	var newest atomic.Pointer[string]
	var reporter sync.WaitGroup
	began, stopped := time.Now(), make(chan struct{})
	reporter.Go(func() {
		var pace Pace
		for tick := time.Tick(time.Second); ; {
			select {
			case <-stopped:
				return
			case <-tick:
				if text := newest.Load(); pace.Due() && text != nil {
					show(*text + " (" + time.Since(began).Round(time.Second).String() + ")")
				}
			}
		}
	})
	return func(text string) { newest.Store(&text) }, func() {
		close(stopped)
		reporter.Wait()
	}
}
