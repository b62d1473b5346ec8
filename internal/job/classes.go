package job

import (
	"cmp"
	"fmt"
)

// Limits on the number of classes. The cost of predictions and classifiers grows with images times classes.
const (
	ManyClasses    = 300   // above it, a quick evaluation uses class means in place of linear probes
	MaxFullClasses = 2000  // above it, every evaluation is quick
	MaxInitClasses = 20000 // of a job that pupil init makes

	MaxHeadClasses = 2000 // of teacher.head
	MaxHeadAnswers = 1e9  // images times classes, likewise: each worker holds them as float32
)

// CheckHeadSize refuses a dataset that is too large for teacher.head.
func CheckHeadSize(images, classes int) error {
	if classes > MaxHeadClasses || float64(images)*float64(classes) > MaxHeadAnswers {
		return fmt.Errorf("a teacher's head takes at most %d classes, and a billion images times classes, but there are %d images of %d classes",
			MaxHeadClasses, images, classes)
	}
	return nil
}

// Sample is the number of images on which a network is evaluated; 0 means all.
type Sample struct{ Training, Test int }

// EvaluationPlan is what the evaluation at the end of a run computes.
type EvaluationPlan struct {
	Student, Untrained, Teacher Sample

	Probes bool // linear probes are fitted; otherwise the means of the classes stand in for them
}

// Plan returns the evaluation for a number of classes.
func (v Evaluate) Plan(classes int) EvaluationPlan {
	if !v.Quick && classes <= MaxFullClasses {
		all := Sample{Training: v.Bank}
		return EvaluationPlan{all, all, all, true}
	}
	bank := cmp.Or(v.Bank, 10000)
	p := EvaluationPlan{
		Student:   Sample{Training: bank},
		Untrained: Sample{bank, 1000}, // the same training sample, or the comparison would be unfair
		Teacher:   Sample{cmp.Or(v.Bank, 2000), 1000},
		Probes:    classes <= ManyClasses,
	}
	if !p.Probes {
		const logits, least = 40_000_000, 2000 // most logits in a sample; images that are always allowed
		most := max(least, logits/classes)
		p.Student = Sample{min(bank, most), most}
		p.Untrained.Training = p.Student.Training
	}
	return p
}

// Covers reports whether a sample's training images cover all classes, so that a baseline is meaningful.
func (p EvaluationPlan) Covers(s Sample, classes int) bool { return p.Probes || s.Training >= classes }
