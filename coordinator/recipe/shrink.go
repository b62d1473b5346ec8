package recipe

import (
	"pupil/coordinator/job"
	"pupil/internal/net/arch"
)

// This file holds what a job chooses differently for a student without batch norms: a network from ONNX, or the cut teacher.

// folded reports whether the student's batch norms are part of its weights.
func (w Requirements) folded() bool { return w.Start != nil && w.Start.Architecture == arch.ONNX }

// foldedNetworks keep the size of their input. A cut network must repair all its layers, but another one can save time on its first stages.
func foldedNetworks(w Requirements) []network {
	whole := network{architecture: arch.ONNX, width: 1, size: w.Start.Size}
	if w.Replaces || !w.Start.Deep {
		return []network{whole}
	}
	frozen := whole
	whole.least, frozen.freeze = 12, 3
	return []network{whole, frozen}
}

// foldedRate is low, since no norm undoes what a step does to the scale of a layer.
func (w Requirements) foldedRate() float64 {
	if w.Replaces {
		return 0.0001
	}
	return 0.0003
}

// sameFeatures adds the terms that keep the student's features in the teacher's space.
//
// Signed codes and their KL term fix each channel's sign and offset. Mutual information also rewards confident codes, which would make normally distributed
// features 1.29 times as long as the teacher's. The student's temperature cancels that, and L2 holds the large values, whose codes are saturated.
// Together they leave the length within 1%.
func (l *lossWriter) sameFeatures() {
	mutual := l.signedFeatures()
	l.set(mutual+"student_temperature", 0.7, "keeps the features from growing longer than the teacher's")
	l2 := l.term(job.TermL2, "hold the large features, whose codes are saturated")
	l.set(l2+"features", job.FeaturesPooled, "")
	l.set(l2+"weight", 0.5, "")
}

// writeHardFaces degrades a few of the student's views, which must still give the teacher's features of the clean face.
func (r *Recipe) writeHardFaces(view string) {
	r.file.set(view+"degrade", job.Degrade{Tiny: 0.03, Grey: 0.03, Dark: 0.03, Mask: 0.02}, "shares of poor photographs; more of them cost accuracy on good ones")
}
