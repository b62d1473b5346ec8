package tags

import "pupil/internal/learn/fewshot"

func guess(_ *fewshot.Regression, labels, _ []float32, _ int) []float32 { return labels }
