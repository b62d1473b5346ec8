package viewset_test

import (
	"context"
	"slices"
	"testing"

	"pupil/internal/data/viewset"
)

// tally counts how often each view is published.
type tally struct {
	published map[viewset.View]int
	added     []viewset.View
}

func (w *tally) Has(v viewset.View) bool { return w.published[v] > 0 || slices.Contains(w.added, v) }

func (w *tally) Add(_ context.Context, views []viewset.View) error {
	w.added = append(w.added, views...)
	return nil
}

func (w *tally) Sync(context.Context) error {
	for _, v := range w.added {
		w.published[v]++
	}
	w.added = nil
	return nil
}

// Each later view is computed once, in time, and is learned, also if all workers are replaced.
func TestPacer(t *testing.T) {
	const images, repeat, interval, perEpoch = 100, 5, 4, 10
	set := viewset.New(nil, make([]uint64, images), nil, repeat, 0).Every(interval)
	published, learned := map[viewset.View]int{}, map[viewset.View]bool{}
	var workers []viewset.Pacer
	for step := range (repeat - 1) * interval * perEpoch {
		if size := map[int]int{0: 3, 45: 2}[step]; size > 0 {
			workers = make([]viewset.Pacer, size)
			for rank := range workers {
				workers[rank] = viewset.Pacer{Set: set, To: &tally{published: published}, StepsPerEpoch: perEpoch, Rank: rank, Size: size}
			}
		}
		for i := range workers {
			if err := workers[i].Step(t.Context(), step); err != nil {
				t.Fatal(err)
			}
		}
		for image := range images {
			v := set.At(image, (step+5)/perEpoch)
			if learned[v] = true; v.Number > 1 && published[v] != 1 {
				t.Fatalf("by step %d, %+v was published %d times", step, v, published[v])
			}
		}
	}
	if len(learned) != images*repeat || set.Initial() != images {
		t.Errorf("%d views are learned, and %d come before the first step", len(learned), set.Initial())
	}
}

// A step waits for its slowest worker, so none may get a view more than the others.
func TestPacersKeepInStep(t *testing.T) {
	const images, size, steps = 980, 8, 40
	set := viewset.New(nil, make([]uint64, images), nil, 6, 0).Every(17)
	var done [size][steps]int
	for rank := range size {
		w := &tally{published: map[viewset.View]int{}}
		p := viewset.Pacer{Set: set, To: w, StepsPerEpoch: 6, Rank: rank, Size: size}
		for step := range steps {
			if err := p.Step(t.Context(), step); err != nil {
				t.Fatal(err)
			}
			done[rank][step] = len(w.published) + len(w.added)
		}
		if done[rank] != done[0] || done[rank][steps-1] < steps {
			t.Errorf("worker %d has done %v views, and the first one %v", rank, done[rank], done[0])
		}
	}
}
