package recipe

import (
	"pupil/coordinator/internal/intent"
	"pupil/coordinator/job"
	"pupil/internal/data/matters"
	"pupil/internal/net/arch"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// kind is all that differs between the kinds of job. It is decided once, by newBrief.
type kind struct {
	ladder []rung // the candidates, the best one first

	live         bool // the teacher computes in the steps
	fineTuned    bool // a network for ImageNet learns labels or stored features: the default recipe
	imported     bool // the student's layers are from ONNX or from the cut teacher, so its batch norms are folded into its weights
	steady       bool // the student trains no batch norms, so small lanes cost it nothing
	squashes     bool // the student sees a whole image only if that is resized to a square
	samples      bool // the final evaluation can make do with a sample of the images
	endsEarly    bool // the held-out images rank the checkpoints, and end a run that has stopped gaining
	comparesMaps bool // the loss compares the networks' feature maps
	pyramid      int  // channels of a detector's decoder; 0: the plain decoder
	stride       int  // of a detector that has heads of its own; else 0
	aligns       bool // the job has mosaics and task-aligned targets

	leastImages int     // to train on
	leastEpoch  int     // views that count as a pass over the images, however few these are
	length      key     // that says how long the job trains, until Fit sets it
	rate        float64 // the learning rate of the smallest plan
	policy      key     // views.policy, if the teacher is live
	slowInteger float64 // how many times as long the student takes for an image in integers, with the image's decoding

	// How a step may be shared:
	smallest      plan    // for one small machine
	laneSizes     []int   // in images
	largestBatch  int     // 0: that of the smallest plan, since larger ones were not tried
	leastSteps    float64 // of a job whose batch has grown
	criticalBatch float64 // at which an image teaches half as much as in a tiny one
	update        float64 // pixels that take as long as the optimiser, which every machine runs for all weights; 0: few
	rounds        bool    // the optimiser was tried with gradientBits
	projects      bool    // workers may exchange projections of the gradients

	withoutHead []string // overrides that let a job with teacher.head run without its teacher

	teacherSize    func(brief) (pixels int, why string)            // of the teacher's input
	writeInput     func(*Recipe)                                   // of the student
	writeViews     func(r *Recipe, view string)                    // given the prefix of the augmented view's keys
	teacherTerms   func(*lossWriter)                               // that learn the teacher's outputs
	labelTerms     func(*lossWriter)                               // that learn the labels, and a head's answers
	writeOptimizer func(*Recipe)                                   // and its schedule
	writeLength    func(r *Recipe, seconds, step, teacher float64) // given the seconds for all steps and for one, and the teacher's share
	writeRest      func(*Recipe)                                   // keys that no other kind has
	keepInput      func(*Recipe)                                   // of the student that an update continues
	evaluated      func(*Recipe) (between, after int)              // about how many inputs pass through the student between the steps, and after the last
}

// brief is some requirements, with the kind of job that meets them.
type brief struct {
	Requirements
	kind
}

// newBrief decides the kind of job: first by what the student answers, and then by where its layers come from. Each case is in a file of its own.
func newBrief(w Requirements) brief {
	if w.Pictures.Matters |= w.Overrides.Matters; w.Pictures.Sided {
		w.Pictures.Matters |= matters.Orientation
	}
	b, s, dense := brief{Requirements: w}, w.Start, w.traits().Dense
	b.live = w.Teacher != nil && !w.Head && !w.Stored()
	b.fineTuned = s != nil && s.Deep && !w.Faces && !b.live && (w.Teacher != nil || s.Stock || s.Tuned || dense)
	b.imported = s != nil && s.Architecture == arch.ONNX
	b.steady = b.fineTuned || b.imported
	b.setDefaults()

	switch {
	case dense:
		b.forScenes()
	case w.Faces:
		b.forFaces()
	default:
		b.forImages()
	}
	if b.imported {
		b.fromONNX()
	}
	if w.Replaces {
		b.fromTeacher()
	}
	if b.cutForChip() {
		b.forChip()
	}
	if w.Previous != nil {
		b.ladder = []rung{b.continued()}
	}
	if w.Pictures.Matters.Any(intent.Uncropped) {
		b.ladder = b.withoutCrops(b.ladder)
	}
	b.ladder = b.pinned(within(b.ladder, w.MaxSize))
	return b
}

// setDefaults sets what most kinds share. Two epochs of CIFAR-10 reach 86% in 390 steps or more, but 84% in 96 and 80% in 48 (single runs), to which the
// critical batch is a rough fit.
func (w *brief) setDefaults() {
	w.laneSizes, w.leastSteps, w.criticalBatch = []int{16, 32}, 400, 64
	w.endsEarly, w.comparesMaps, w.slowInteger = w.traits().EndsEarly, w.Expert, 4
	w.policy = key{"views.policy", job.PolicySame, "the student sees the same view as the teacher"}
	w.teacherTerms, w.writeOptimizer, w.writeRest = (*lossWriter).features, (*Recipe).writeUsualOptimizer, func(*Recipe) {}
}

func (w Requirements) traits() task.Traits { return tasks.Traits(w.Task) }

// labelsOnly returns the overrides that take a job's teacher and its terms away.
func labelsOnly() []string {
	return []string{"teacher=null", "loss=[{name: " + job.TermCrossEntropy + "}]"}
}
