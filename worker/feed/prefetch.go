package feed

import (
	"context"
	"sync"
)

// fetchers are how many requests for images a feed makes at the same time before they are needed. Their number does not follow how
// long a store takes to answer; how much one asks for does (package dataset). Only without a cache on disk, where a request of a large
// dataset is for one image, does it bound a lane: to eight images in the time of an answer, 160 a second at 50 ms.
const fetchers = 8

// prefetcher has what the lanes will use fetched early, so that a store's answer is there when its images are decoded. It is a
// help alone: what it did not get to is fetched when it is needed.
type prefetcher struct {
	config Config
	wanted chan []int // numbers of images that are side by side
}

// newPrefetcher has room for all that some lanes want at a time, also of batches that are made already.
func newPrefetcher(c Config, lanes int) *prefetcher {
	return &prefetcher{config: c, wanted: make(chan []int, lanes*(c.Ahead+c.Prefetch+2)*c.Order.Batch/c.Order.Lanes)}
}

// run fetches until wanted is closed or ctx has ended.
func (p *prefetcher) run(ctx context.Context) {
	var wg sync.WaitGroup
	for range fetchers {
		wg.Go(func() {
			for numbers := range p.wanted {
				if ctx.Err() != nil {
					return
				}
				p.config.Data.Prefetch(ctx, numbers...)
			}
		})
	}
	wg.Wait()
}

// want asks for images.
func (p *prefetcher) want(numbers []int) {
	for _, group := range p.config.Data.Plan(numbers, fetchers) {
		select {
		case p.wanted <- group:
		default: // the fetchers are behind: who needs it fetches it
		}
	}
}
