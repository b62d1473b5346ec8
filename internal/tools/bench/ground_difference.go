package main

import (
	"fmt"
	"math"

	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"
)

// difference holds by how many points one way is ahead of another, for each seed that both have.
type difference []float64

func (all attempts) minus(others attempts) (d difference) {
	for _, a := range all {
		for _, b := range others {
			if a.Seed == b.Seed {
				d = append(d, a.Score-b.Score)
			}
		}
	}
	return d
}

// ahead is minus for two ways with the same seeds. If one has more, a few pairs could contradict the means, so it is the difference of those.
func (all attempts) ahead(others attempts) difference {
	pairs := all.minus(others)
	if len(pairs) > 0 && len(pairs) < max(len(all), len(others)) {
		return difference{all.score() - others.score()}
	}
	return pairs
}

func (all attempts) scores() (scores []float64) {
	for _, a := range all {
		scores = append(scores, a.Score)
	}
	return scores
}

func (all attempts) variance() float64 { return stat.Variance(all.scores(), nil) }

func (d difference) String() string {
	if len(d) == 0 {
		return ""
	}
	return describe(d)
}

// describe gives the mean of some situations' differences, with the margin if each has several seeds.
func describe(all ...difference) string {
	value, margin := estimate(all)
	if math.IsNaN(margin) {
		return fmt.Sprintf("%+.1f", value)
	}
	return fmt.Sprintf("%+.1f ± %.1f", value, margin)
}

// estimate returns the mean of some situations' differences, and half of its 95% interval over the seeds (Welch 1947). The margin is NaN if a situation has
// only one seed. It says nothing of other test images, or of other situations.
func estimate(all []difference) (value, margin float64) {
	var variance, spread float64
	for _, d := range all {
		n, share := float64(len(d)), 1/float64(len(all))
		own := share * share * stat.Variance(d, nil) / n
		value, variance, spread = value+share*mean(d), variance+own, spread+own*own/(n-1)
	}
	if !(variance > 0) {
		return value, variance
	}
	return value, math.Sqrt(variance) * distuv.StudentsT{Sigma: 1, Nu: variance * variance / spread}.Quantile(0.975)
}
