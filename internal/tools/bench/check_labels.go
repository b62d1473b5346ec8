package main

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"pupil/internal/base/random"
	"pupil/internal/review"
)

// check changes 5% of the labels, and prints how many of them are among as many first findings, and the F1 of all findings.
func (b *featureBench) check(ctx context.Context, name string, f *featureSet) error {
	r, err := runReview(ctx, f.Values, f.Labels, f.Classes, 0)
	if err != nil {
		return err
	}
	fmt.Printf("%s as it is: %d doubtful labels, %d outliers, %d pairs of twins, in series %v, accuracy %+.3v\n", name, len(r.Of(review.Label)), len(r.Of(review.Outlier)),
		len(r.Twins), r.InSeries, r.Accuracy)
	similar := mostSimilar(f)
	for _, kind := range []string{"random", "similar"} {
		var first, f1 float64
		for draw := range b.draws {
			chance, given, changed := random.New(random.PurposeTest, uint64(draw)), slices.Clone(f.Labels), (len(f.Labels)+10)/20
			for _, i := range chance.Perm(len(given))[:changed] {
				given[i] = similar[f.Labels[i]]
				if kind == "random" {
					given[i] = (f.Labels[i] + 1 + chance.IntN(f.Classes-1)) % f.Classes
				}
			}
			if b.dump != "" {
				file := filepath.Join(b.dump, fmt.Sprintf("%s.%s.%d.txt", name, kind, draw))
				if err := os.WriteFile(file, []byte(strings.Trim(fmt.Sprint(f.Labels), "[]")+"\n"+strings.Trim(fmt.Sprint(given), "[]")+"\n"), 0o644); err != nil {
					return err
				}
			}
			if r, err = runReview(ctx, f.Values, given, f.Classes, 0); err != nil {
				return err
			}
			found := r.Of(review.Label)
			for place, finding := range found {
				if i := finding.Images[0]; given[i] != f.Labels[i] {
					f1 += 2 / float64(len(found)+changed)
					if place < changed {
						first += 1 / float64(changed)
					}
				}
			}
		}
		fmt.Printf("%s, %s class: %.1f%% in the first places, F1 %.1f\n", name, kind, 100*first/float64(b.draws), 100*f1/float64(b.draws))
	}
	return nil
}

// mostSimilar returns for each class the other one whose mean is nearest.
func mostSimilar(f *featureSet) []int {
	means, counts := make([]float64, f.Classes*f.Width), make([]float64, f.Classes)
	for _, label := range f.Labels {
		counts[label]++
	}
	for i, v := range f.Values {
		label := f.Labels[i/f.Width]
		means[label*f.Width+i%f.Width] += float64(v) / counts[label]
	}
	similar := make([]int, f.Classes)
	for a := range similar {
		distances := make([]float64, f.Classes)
		for i, m := range means {
			d := m - means[a*f.Width+i%f.Width]
			distances[i/f.Width] += d * d
		}
		distances[a] = math.Inf(1)
		similar[a] = slices.Index(distances, slices.Min(distances))
	}
	return similar
}
