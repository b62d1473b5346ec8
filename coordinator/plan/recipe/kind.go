package recipe

import (
	"pupil/coordinator/plan/intent"
	"pupil/coordinator/plan/threshold"
	"pupil/internal/job"
	"pupil/internal/net/arch"
)

// brief is some requirements, with what follows from them whatever the time allows.
type brief struct {
	Requirements
	ladder []rung // the candidates, the best one first

	dense     bool // the student answers with a map: masks or boxes
	live      bool // the teacher computes in the steps
	fineTuned bool // a network for ImageNet learns labels or stored features: the default recipe
	imported  bool // the student's layers are from ONNX, so its batch norms are folded into its weights
	repairs   bool // the student is the cut teacher or was cut for a chip, so all its layers learn, at the size that the cut was made for
	steady    bool // the student trains no batch norms, so small lanes cost it nothing
	muon      bool // the default network learns classes on the classifier's ladder
	yolox     bool // the student is a detector with heads of its own
	aligns    bool // the job has mosaics and task-aligned targets
	pyramid   int  // channels of a detector's decoder; 0: the plain decoder

	// How a step may be shared:
	smallest      plan    // for one small machine
	laneSizes     []int   // in images
	largestBatch  int     // 0: that of the smallest plan, since larger ones were not tried
	leastSteps    float64 // of a job whose batch has grown
	criticalBatch float64 // at which an image teaches half as much as in a tiny one
	update        float64 // pixels that take as long as the optimiser, on one machine; 0: few
}

// newBrief chooses the ladder and the ways to share a step: first by what the student answers, and then by where its layers come from.
//
// Two epochs of CIFAR-10 reach 86% in 390 steps or more, but 84% in 96 and 80% in 48 (single runs), to which the critical batch is a rough fit.
func newBrief(w Requirements) brief {
	w.Pictures.Matters |= w.Overrides.Matters
	if w.afresh() {
		w.Start = w.fromOrigin()
	}
	b, s := brief{Requirements: w, dense: w.traits().Dense, laneSizes: []int{16, 32}, leastSteps: 400, criticalBatch: 64}, w.Start
	b.live = w.Teacher != nil && !w.Head && !w.Stored()
	b.fineTuned = !w.untrained() && s.Deep && !w.Faces && !b.live && (w.Teacher != nil || s.Stock || s.Tuned || b.dense)
	b.imported = s != nil && s.Architecture == arch.ONNX
	b.repairs = w.Replaces || b.cutForChip()
	wasCut := s != nil && s.Student && s.Widths != "" // Its norms may hold no real statistics.
	b.steady = b.fineTuned || b.imported || b.repairs || wasCut
	if b.dense {
		b.forScenes()
	} else {
		b.forImages()
	}
	if w.Previous != nil {
		b.ladder = b.updateLadder()
	}
	if w.Pictures.Matters.Any(intent.Uncropped) {
		b.ladder = b.withoutCrops(b.ladder)
	}
	b.ladder = b.pinned(within(b.ladder, w.MaxSize))
	return b
}

// forImages is for a student that gives one answer for each image: a class, tags, a number or features.
func (w *brief) forImages() {
	const muonCost = 5 * 224 * 224 // pixels that the default student trains on in the time of one step of Muon
	w.ladder, w.smallest = w.imageLadder(), w.smallestPlan(64)
	if (w.steady || w.Faces) && w.Pictures.Train < threshold.ManyImages || w.Replaces { // more steps bring more than larger ones
		w.smallest = w.smallestPlan(32)
	}
	switch {
	case w.Faces && w.Start.tried(): // whose lanes stay large enough for batch norms
		w.largestBatch, w.leastSteps, w.criticalBatch = w.batchWithin(128), 200, 512
	case w.Faces && w.steady:
		w.largestBatch = w.batchWithin(128)
	case w.steady:
		w.laneSizes, w.largestBatch = []int{8, 16, 32}, w.batchWithin(largestBatch)
	}
	if w.fineTuned && w.classifies() && w.Start.Architecture == triedArchitecture && (w.Teacher != nil || w.Pictures.Train >= threshold.MuonImages) {
		w.muon, w.update = true, muonCost
	}
}

// classifies reports whether the classifier's ladder suits the job: a default student, or one that goes on from a shorter run, learns classes in float32.
func (w brief) classifies() bool {
	s := w.Start
	known := s.Size >= 128 && (s.Stock || w.Distils && s.Tuned) && !w.imported && (w.Previous == nil || w.afresh())
	return known && w.traits().Croppable && w.Supervised() && !w.Integer
}

// classifiesByDefault reports whether the default network is fine-tuned for classes in float32.
func (w brief) classifiesByDefault() bool {
	return w.fineTuned && w.Start.Architecture == triedArchitecture && w.traits().Solvable && w.Supervised() && w.rounding() == 0
}

// solves reports whether the job has student.solve. The new layer knows only the job's labelled images, so these must be all that the student has learned.
// It would lose a rare class, whose few images the student knows by heart.
func (w brief) solves() bool {
	p := w.Pictures
	whole := w.Start.tried() || w.Previous != nil && !w.Previous.Exemplars
	affordable := p.Train <= threshold.MostSolved && len(p.Classes) <= job.ManyClasses
	return w.classifiesByDefault() && whole && p.allLabelled() && p.Train >= threshold.LeastSolved && affordable && !w.skewed(threshold.GreatSkew)
}

// cutForChip reports whether the student, or the one that it continues, was cut to a budget.
func (w brief) cutForChip() bool {
	cut := w.imported || w.Start != nil && w.Start.Widths != "" && w.Start.Integer
	if p := w.Previous; p != nil && p.Job != nil {
		return cut && p.Job.Optimizer.Relative && !p.Job.Student.Replaces
	}
	return w.Budgeted || cut && w.Start.Decoder > 0
}

// comparesMaps reports whether the loss compares a live teacher's feature maps with the student's.
func (w brief) comparesMaps() bool { return w.Expert && w.live && !w.Replaces }
