package main

import (
	"context"
	"fmt"
	"slices"

	"pupil/internal/base/random"
	"pupil/internal/learn/fewshot"
	"pupil/internal/review"
)

// next sets a quarter of the images aside, labels the rest in rounds, and prints the accuracy of a head on the labels so far.
func (b *featureBench) next(ctx context.Context, name string, f *featureSet) error {
	const rounds = 4
	round := max(24, 2*f.Classes)
	var chosen, drawn [2*rounds + 1]float64 // by rounds
	for draw := range b.draws {
		order := random.New(random.PurposeTest, uint64(draw)).Perm(len(f.Labels))
		test, unlabelled := order[:len(order)/4], order[len(order)/4:]
		var features []float32
		for _, i := range unlabelled {
			features = append(features, f.Row(i)...)
		}
		known, labelled := slices.Repeat([]int{-1}, len(unlabelled)), []int{}
		for n := 1; n <= rounds; n++ {
			r, err := runReview(ctx, features, known, f.Classes, round)
			if err != nil {
				return err
			}
			for _, finding := range r.Of(review.Next) {
				at := finding.Images[0]
				known[at], labelled = f.Labels[unlabelled[at]], append(labelled, unlabelled[at])
			}
			if err := b.addAccuracy(ctx, &chosen[n], f, labelled, test); err != nil {
				return err
			}
		}
		for n := 1; n <= 2*rounds; n *= 2 {
			if err := b.addAccuracy(ctx, &drawn[n], f, unlabelled[:min(len(unlabelled), n*round)], test); err != nil {
				return err
			}
		}
	}
	for n := 1; n <= rounds; n *= 2 {
		fmt.Printf("%s, %d labels: chosen %.1f%%, random %.1f%%, twice as many random %.1f%%\n", name, n*round, chosen[n], drawn[n], drawn[2*n])
	}
	return nil
}

// addAccuracy adds a draw's part of the mean percentage.
func (b *featureBench) addAccuracy(ctx context.Context, mean *float64, f *featureSet, labelled, test []int) error {
	p := fewshot.Problem{Width: f.Width, Classes: f.Classes}
	for _, i := range labelled {
		p.Features, p.Labels = append(p.Features, f.Row(i)...), append(p.Labels, f.Labels[i])
	}
	h, err := fewshot.Fit(ctx, p)
	if err != nil {
		return err
	}
	for _, i := range test {
		logits := slices.Clone(h.Bias)
		for k := range logits {
			for j, v := range f.Row(i) {
				logits[k] += v * h.Weights[k*f.Width+j]
			}
		}
		if logits[f.Labels[i]] == slices.Max(logits) {
			*mean += 100 / float64(len(test)*b.draws)
		}
	}
	return nil
}
