package feed

import (
	"sync"
	"sync/atomic"

	"pupil/augment"
	"pupil/internal/data/dataset"
	"pupil/internal/data/viewset"
	"pupil/internal/task/patches"
	"pupil/internal/task/scene"
)

// Batch is what one lane computes in one step: n = Order.Batch / Order.Lanes images. It is the caller's until Release.
type Batch struct {
	Step, Lane int
	Teacher    []float32        // [n, size, size, channels], the teacher's views; nil when there is no teacher, not made when Known is set
	Known      *Outputs         // what the teacher makes of its views, from Config.TeacherCache; nil: not known
	Student    []float32        // [n, size, size, channels], the student's views of the same images
	Labels     []int            // [n]; -1: the image has none
	Targets    []float64        // [n, logits], as loss.Batch has them; nil unless the labels are targets
	Others     []int            // [n], labels of the images that are blended into these (Config.Mix); nil: none are
	Shares     []float64        // [n], what they make up of the images
	Samples    []dataset.Sample // [n]; where the images come from, with the labels of the student's views
	Skipped    int              // images that could not be decoded and were replaced by others

	// With Config.Scenes:
	Scenes []scene.Scene // [n], what the student's views show
	Plain  []float32     // like Student: the plain views of those whose first piece has no label

	cache    TeacherCache     // nil: none
	images   ImageCache       // nil: none
	taught   []taught         // [n], with images
	stored   []viewset.View   // [n], with Config.Stored or Config.Patches
	windows  []patches.Window // [n], with Config.Patches
	home     chan *Batch      // where Release puts it
	released atomic.Bool
	pending  sync.WaitGroup // images that are still being made
	results  []result       // [n]
}

// result is how the making of one image ended.
type result struct {
	replaced bool
	err      error
}

func newBatch(lane, n int, views *augment.Views, home chan *Batch) *Batch {
	b := &Batch{
		Lane:    lane,
		Student: make([]float32, n*views.Student().Len()),
		Labels:  make([]int, n),
		Samples: make([]dataset.Sample, n),
		home:    home,
		results: make([]result, n),
	}
	if teacher := views.Teacher(); teacher != nil {
		b.Teacher = make([]float32, n*teacher.Len())
	}
	return b
}

// Release gives the batch's memory back. The batch and its slices must not be used after it. Call it once.
func (b *Batch) Release() {
	if b.released.Swap(true) {
		return
	}
	select {
	case b.home <- b:
	default: // enough are waiting; this one is garbage
	}
}

// reset makes a batch that came back ready for another step.
func (b *Batch) reset(step int) {
	b.Step, b.Skipped = step, 0
	clear(b.taught)
	b.released.Store(false)
	clear(b.results)
}

// finish sums up the results when all images are made. The error is that of the first image that has one, whatever
// order they were made in.
func (b *Batch) finish() error {
	for _, r := range b.results {
		if r.err != nil {
			return r.err
		}
		if r.replaced {
			b.Skipped++
		}
	}
	return nil
}
