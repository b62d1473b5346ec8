package recipe

import (
	"cmp"

	"pupil/coordinator/job"
)

// This file holds what a job for tags or a number does differently; docs/tags.md has the reasons.

// Supervised reports whether the images have classes to tell apart, or targets.
func (w Requirements) Supervised() bool { return len(w.Pictures.Classes) > 1 || !w.traits().ByClass }

// writeFlipAndJitter writes the augmentations of images that cannot be cropped, and reports whether these change the brightness.
func (r *Recipe) writeFlipAndJitter(view string) bool {
	w, f, t := r.request, &r.file, r.request.traits()
	f.set(view+"flip", 0.5, cmp.Or(t.Flip, "use 0 if left and right matter"))
	if t.Jitter == 0 || w.Pictures.measured() {
		return false
	}
	f.set(view+"brightness", t.Jitter, "random changes of brightness")
	f.set(view+"contrast", t.Jitter, "")
	return true
}

// targets trains the last layer on the labels, and on the head's predictions as far as they are needed and can be trusted.
func (l *lossWriter) targets() {
	if l.Teacher != nil {
		l.set("collapse.used_classes", 0, "off, since a few frequent labels may rightly fill a batch")
	}
	labelled := l.Pictures.labelled()
	if labelled > 0 {
		l.term(job.TermCrossEntropy, "learn from the labels")
	}
	if !l.Head {
		return
	}
	path := l.term(job.TermKL, "match the teacher's predictions, which include the labels")
	l.set(path+"features", job.FeaturesLogits, "")
	if l.Weak && labelled >= l.Pictures.Train {
		l.set(path+"weight", 0.2, "low, because they are little better than the untrained student's")
	}
}
