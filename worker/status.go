package main

import (
	"sync"
	"sync/atomic"
	"time"
)

// reportStatus prints the newest text that was given to set, at intervals and until stop returns. Work that ends within the first one prints nothing.
func reportStatus(every time.Duration, print func(string)) (set func(string), stop func()) {
	var newest atomic.Pointer[string]
	var reporter sync.WaitGroup
	began, stopped := time.Now(), make(chan struct{})
	reporter.Go(func() {
		for tick := time.Tick(every); ; {
			select {
			case <-stopped:
				return
			case <-tick:
				if text := newest.Load(); text != nil {
					print(*text + " (" + time.Since(began).Round(time.Second).String() + ")")
				}
			}
		}
	})
	return func(text string) { newest.Store(&text) }, func() {
		close(stopped)
		reporter.Wait()
	}
}
