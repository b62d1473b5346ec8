package main

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"time"

	"pupil/internal/base/random"
	"pupil/internal/learn/sorter"
)

// sorting labels images in three ways that people do in the studio, and compares its estimated accuracy with the true one.
func sorting(ctx context.Context, name string, f *featureSet) error {
	set := sorter.Set{Classes: f.Classes, Labels: slices.Repeat([]int{-1}, len(f.Labels)), Threads: runtime.NumCPU()}
	for i := range f.Labels {
		set.Features = append(set.Features, f.Row(i))
	}
	members, order := sorter.Group(set.Features), random.New(random.PurposeTest).Perm(len(f.Labels))
	var guesses []sorter.Guess
	label := func(way string, n int, group func(i int) int, rank func(i int) float32) (err error) {
		images, taken := slices.DeleteFunc(slices.Clone(order), func(i int) bool { return set.Labels[i] >= 0 }), map[int]int{}
		slices.SortStableFunc(images, func(a, b int) int { return int(1e6 * (rank(b) - rank(a))) })
		for _, i := range images {
			if taken[group(i)]++; taken[group(i)] <= n {
				set.Labels[i] = f.Labels[i]
			}
		}
		began := time.Now()
		if guesses, err = set.Guess(ctx); err != nil {
			return err
		}
		e, err := set.Estimate(ctx)
		if e == nil {
			return err
		}
		right, labels := 0, 0
		for i, g := range guesses {
			if set.Labels[i] >= 0 {
				labels++
			} else if g.Class == f.Labels[i] {
				right++
			}
		}
		fmt.Printf("%s, %s, %d labels: estimated %.0f%%, right %.0f%% of the rest, in %d ms\n", name, way, labels, 100*e.Accuracy,
			100*float64(right)/float64(len(guesses)-labels), time.Since(began).Milliseconds())
		return nil
	}
	err := label("typical of each group", 3, func(i int) int { return members[i].Group }, func(i int) float32 { return members[i].Typical })
	if err == nil {
		err = label("then the least sure", 48, func(int) int { return 0 }, func(i int) float32 { return -guesses[i].Probability })
	}
	if err == nil {
		err = label("then the most confident of each class", max(4, 200/f.Classes), func(i int) int { return guesses[i].Class }, func(i int) float32 { return guesses[i].Probability })
	}
	return err
}
