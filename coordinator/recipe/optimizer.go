package recipe

import (
	"fmt"
	"math"

	"pupil/coordinator/job"
)

// usualRate returns the learning rate of the smallest plan, given the one for random weights.
func (w brief) usualRate(random float64) float64 {
	switch {
	case w.Start == nil:
		return random
	case w.fineTuned || w.Faces:
		return w.Start.fineTuningRate()
	}
	return 0.001
}

func (r *Recipe) writeUsualOptimizer() {
	w, f := r.request, &r.file
	if w.Start == nil {
		f.set("optimizer.name", job.OptimizerMuon, "works best from random weights")
	} else {
		f.set("optimizer.name", job.OptimizerAdamW, "")
	}
	rate, why := w.rate, "the peak, between warm-up and decay"
	if factor := r.rateFactor(); factor > 1 {
		why += fmt.Sprintf("; %g for a batch of %d, scaled by the square root of the batch size", rate, w.smallest.batch())
		rate = short(rate * factor)
	}
	if highest := 0.004; w.fineTuned && rate > highest {
		rate, why = highest, why+", up to the highest rate that was tried"
	}
	f.set("optimizer.learning_rate", rate, why)
	f.set("optimizer.weight_decay", 0.05, "")
	if w.steady {
		f.set("optimizer.layer_decay", 0.1, "the first trained layer's share of that rate; early layers need less change")
	}
	if w.steady || w.Faces && w.Start != nil {
		f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
	}
}

// muonCost is the pixels that the default student trains on in the time of one step of Muon.
const muonCost = 9 * 224 * 224

// leastForMuon is the fewest training images for Muon without a teacher. On fewer, AdamW generalises better; docs/recipe.md has the reasons.
const leastForMuon = 200

// writeMuon takes Muon, which moves a pretrained network further than AdamW can without harming it. It was not tried on projected gradients.
func (r *Recipe) writeMuon() {
	const highest = 0.12
	if r.plan.projected {
		r.writeUsualOptimizer()
		return
	}
	f := &r.file
	f.set("optimizer.name", job.OptimizerMuon, "learns fine differences sooner than AdamW")
	f.set("optimizer.learning_rate", min(short(r.muonRate()*r.rateFactor()), highest), "the peak, between warm-up and decay")
	f.set("optimizer.relative", true, "that rate is relative to the scale of each layer's weights")
	f.set("optimizer.weight_decay", 0.05, "")
	f.set("schedule.warmup", 0.1, "fraction of the steps in which the learning rate rises")
}

// muonRate is that of the smallest plan. A short job gains from a high rate, which the teacher's patch features keep from harming the pretrained network.
func (r *Recipe) muonRate() float64 {
	const usual, highest, long = 0.06, 0.11, 3000 // the last in steps
	w := r.request
	if !w.learnsPatches(r.rung) || w.Pictures.Train < ample {
		return usual
	}
	steps := max(1, r.rung.epochs) * float64(w.Pictures.Train/w.smallest.batch())
	return math.Round(100*min(max(usual*math.Cbrt(long/steps), usual), highest)) / 100
}

// fineTuningRate returns the learning rate of the last layers. How much a network tolerates depends on its weights, so only those that were tried
// get a high one. With layer decay, it gains about 1.6 points over a uniform 0.0003.
func (m *Model) fineTuningRate() float64 {
	if m.tried() {
		return 0.002
	}
	return 0.0006
}

func (m *Model) tried() bool { return m.Stock && m.Architecture == triedArchitecture }

// triedArchitecture is that of the default student, for which the optimisers were tuned.
const triedArchitecture = "mobilenet_v3_large"
