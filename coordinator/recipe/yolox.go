package recipe

import (
	"slices"

	"pupil/coordinator/job"
	"pupil/internal/net/anchor"
)

// fromYOLOX makes a job for boxes go on from a detector's trained heads. Its batch norms train, except in the frozen stages, which reach the stride 8.
func (w *brief) fromYOLOX() {
	w.stride, w.rate, w.writeOptimizer = anchor.PyramidStride, 0.001, (*Recipe).writeYOLOXOptimizer
	w.laneSizes, w.ladder = []int{4}, w.yoloxLadder(w.ladder[0])
	if coreMinutes := w.Minutes * float64(w.Workers*w.Threads); coreMinutes >= 60 && w.Previous == nil { // else it is not worth a probe
		w.ladder = slices.Insert(w.ladder, 0, w.thorough(w.ladder[0]))
	}
}

// yoloxLadder varies the pixels of the rung that suits the sizes of the objects. docs/boxes.md has the reasons behind it.
func (w brief) yoloxLadder(usual rung) []rung {
	const (
		sharp      = 384   // pixels of the shorter side, up to which more were tried
		sharpViews = 10000 // in a job that can afford them
	)
	usual.freeze = 3
	if usual.resize, _ = w.scale(); w.Small {
		return []rung{usual.resized(usual.resize * 3 / 4)}
	}
	larger := usual.resized(min(usual.resize*4/3, w.Pictures.Side, sharp))
	if larger.resize <= usual.resize {
		return []rung{usual}
	}
	larger.size = min(larger.size, max(usual.size, rounded(int(room*w.Pictures.Frame.Large*float64(larger.resize)))))
	larger.epochs = sharpViews / float64(max(1, w.Pictures.Train))
	return []rung{larger, usual}
}

// thorough returns the rung for a long job, which would learn its images by heart on the one below. The student's input stays the same.
func (w brief) thorough(n rung) rung {
	const (
		views = 40000
		crop  = 448 // pixels: about as far as the network looks, which a smaller crop would not prepare it for
	)
	n.freeze, n.varied, n.size = 1, true, max(n.size, min(n.resize, crop))
	n.epochs = max(40, views/float64(max(1, w.Pictures.Train)))
	return n
}

func (r *Recipe) writeYOLOXOptimizer() {
	f := &r.file
	f.set("optimizer.name", job.OptimizerAdamW, "")
	f.set("optimizer.learning_rate", short(r.request.rate*r.rateFactor()), "the peak, between warm-up and decay")
	f.set("optimizer.weight_decay", 0.05, "")
	f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
}
