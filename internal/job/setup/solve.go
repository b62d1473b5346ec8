package setup

import (
	"context"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/learn/fewshot"
	"pupil/internal/net/graph"
)

// Solve returns trained weights whose last layer is fitted once more, to the labelled images as the student will see them in use. Training has shown it
// only smaller, augmented views. The job must have student.solve. With refitted, the weights have learned the held-out images, and so does the new layer.
//
// The fit is a ridge regression, which every worker repeats to the bit. docs/defaults.md has its trials.
func (j *Job) Solve(ctx context.Context, trained *graph.State, refitted bool) (*graph.State, error) {
	const (
		kept    = 0.3 // of the trained layer, which knows what the teacher has taught
		penalty = 0.5 // of the mean squared length of the inputs
	)
	labels, err := j.Data.Labels(ctx)
	if err != nil || !j.solvable(labels) {
		return trained, err
	}
	inputs, classes, err := j.lastInputs(ctx, trained, j.Data, labels)
	if err == nil && refitted {
		var more []float32
		var their []int
		more, their, err = j.lastInputs(ctx, trained, j.Refit.Data, j.Refit.Labels)
		inputs, classes = append(inputs, more...), append(classes, their...)
	}
	if err != nil || len(classes) == 0 {
		return trained, err
	}
	outputs, width := j.StudentConfig.Outputs, len(inputs)/len(classes)
	lead := float32(elementary.Log(float64(9*outputs + 1))) // A label's logit leads by as much under the usual label smoothing.
	targets, weights, balance := make([]float32, len(classes)*outputs), make([]float64, len(classes)), fewshot.ClassWeights(classes, outputs, j.Spec.Balance())
	for i, class := range classes {
		targets[i*outputs+class], weights[i] = (1-kept)*lead, balance[class]
	}
	fit, last, solved := fewshot.WeightedRidge(inputs, width, targets, weights, penalty*float64(width)), lastLayer(j.Student), *trained
	solved.Params = slices.Clone(trained.Params)
	matrix, bias := last.Weight.Of(solved.Params), last.Bias.Of(solved.Params)
	for k := range outputs {
		bias[k] = float32(kept*bias[k]) + fit.Bias[k]
		for input := range width {
			matrix[input*outputs+k] = float32(kept*matrix[input*outputs+k]) + fit.Weights[k*width+input]
		}
	}
	return &solved, nil
}

// solvable reports whether the student ends in a linear layer of floats, whose classes all have labelled images. Overrides may have changed any of that.
func (j *Job) solvable(labels []int) bool {
	c := j.StudentConfig
	if !j.Task.Traits().Solvable || c.Outputs < 2 || j.Spec.Student.Integer > 0 || !slices.Equal(c.Classes, j.Data.Manifest().Classes) {
		return false
	}
	last := lastLayer(j.Student)
	return last.Type == graph.Linear && last.Bias != nil && !slices.ContainsFunc(subset.ByClass(labels, c.Outputs), func(images []int) bool { return images == nil })
}

// lastInputs returns the inputs of the last layer for a sample of a dataset's labelled images, and their classes.
func (j *Job) lastInputs(ctx context.Context, s *graph.State, d *dataset.Dataset, labels []int) (inputs []float32, classes []int, err error) {
	all, err := j.observe(ctx, s, d, specimensOf(labels, j.Spec.Student.Solve))
	for _, x := range all {
		inputs, classes = append(inputs, x.inputs...), append(classes, labels[x.image])
	}
	return inputs, classes, err
}

// specimensOf returns up to so many of the images that have a label, spread over their classes.
func specimensOf(labels []int, most int) (all []specimen) {
	labelled := subset.Where(len(labels), func(image int) bool { return labels[image] >= 0 })
	for _, i := range dataset.SpreadLabels(subset.Pick(labels, labelled), min(len(labelled), most)) {
		all = append(all, specimen{image: labelled[i]})
	}
	return all
}
