package recipe

import (
	"pupil/coordinator/job"
	"pupil/internal/net/anchor"
)

// fromYOLOX makes a job for boxes go on from a detector's trained heads. Its batch norms train, except in the frozen stages, which reach the stride 8.
func (w *brief) fromYOLOX() {
	w.stride, w.rate, w.writeOptimizer = anchor.PyramidStride, 0.0015, (*Recipe).writeYOLOXOptimizer
	w.laneSizes, w.ladder[0].freeze = []int{4}, 3
}

func (r *Recipe) writeYOLOXOptimizer() {
	f := &r.file
	f.set("optimizer.name", job.OptimizerAdamW, "")
	f.set("optimizer.learning_rate", short(r.request.rate*r.rateFactor()), "the peak, between warm-up and decay")
	f.set("optimizer.weight_decay", 0.05, "")
	f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
}
