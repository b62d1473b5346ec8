package main

import (
	"context"
	"fmt"
	"math"
	"runtime"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/learn/fewshot"
	"pupil/worker/student"
)

// head sets a fifth of the images aside for testing, labels a few of each class, and leaves the rest unlabelled.
func (b *featureBench) head(ctx context.Context, name string, f *featureSet) error {
	header("accuracy, %", "class sizes", "labels alone", "with the unlabelled images")
	for i, skew := range []float64{1, 10} {
		fmt.Printf("| %s | %s |", name, []string{"unchanged", "10 to 1"}[i])
		for _, information := range []float64{0, 1} {
			sum := 0.0
			for seed := range b.draws {
				accuracy, err := trial(ctx, f, b.labels, skew, information, seed)
				if err != nil {
					return err
				}
				sum += accuracy
			}
			fmt.Printf(" %.1f |", 100*sum/float64(b.draws))
		}
		fmt.Println()
	}
	return nil
}

// trial returns the accuracy on new images. Among these and in the unlabelled set, the classes are thinned out by factors from 1 to skew.
func trial(ctx context.Context, f *featureSet, labels int, skew, information float64, seed int) (float64, error) {
	r, classes := random.New(random.PurposeTest, uint64(seed)), f.Classes
	order, ranks := r.Perm(len(f.Labels)), r.Perm(classes)
	kept := func(image int) float64 { return math.Pow(skew, -float64(ranks[f.Labels[image]])/float64(classes-1)) }
	p, seen := fewshot.Problem{Width: f.Width, Classes: classes, Information: information, Threads: runtime.NumCPU()}, make([]int, classes)
	for _, image := range order[len(order)/5:] {
		label := f.Labels[image]
		if seen[label]++; seen[label] > labels {
			label = -1
			if r.Uniform(0, 1) > kept(image) {
				continue
			}
		}
		p.Labels, p.Features = append(p.Labels, label), append(p.Features, f.Row(image)...)
	}
	h, err := fewshot.Fit(ctx, p)
	if err != nil {
		return 0, err
	}
	head := student.Head{Classes: make([]string, classes), Width: f.Width, Weights: h.Weights, Bias: h.Bias}
	var right, all float64
	for _, image := range order[:len(order)/5] {
		probabilities := head.Probabilities(f.Row(image))
		all += kept(image)
		if probabilities[f.Labels[image]] == slices.Max(probabilities) {
			right += kept(image)
		}
	}
	return right / all, nil
}
