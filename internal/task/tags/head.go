package tags

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/confidence"
	"pupil/internal/learn/fewshot"
	"pupil/internal/task"
)

// FitHead implements task.Teacher. The answers are the tags' probabilities.
func (t Task) FitHead(ctx context.Context, d *dataset.Dataset, images []int, p fewshot.Problem) (*task.Head, error) {
	return task.FitTargets(ctx, t, d, images, p)
}

// Blend writes the logits of the mixed probabilities.
func (Task) Blend(logits, own, other []float32, share float64) {
	for k, p := range own {
		logits[k] = float32(confidence.Logit(float64((1-share)*float64(p)) + float64(share*float64(other[k]))))
	}
}

// Fit regresses each tag on the features, and turns the results into probabilities by those for images that were left out. That ranks as well as
// logistic regression does. With zero-shot scores in p.Names, they stand in for unknown labels.
func (t Task) Fit(ctx context.Context, names, targets []string, p fewshot.Problem) (*task.Head, error) {
	if p.Labels = task.Labelled(targets); p.Names == nil && !slices.Contains(p.Labels, 0) {
		return nil, errors.New("no image has tags; label some, or let an image-text teacher read the tags' names")
	}
	r, err := fewshot.NewRegression(ctx, p, p.Names != nil)
	if err != nil {
		return nil, err
	}
	n := len(names)
	labels, err := t.matrix(names, subset.Pick(targets, r.Images))
	if err != nil {
		return nil, err
	}
	if p.Names != nil {
		guess(labels, vector.Flat(p.Names.Scores, n).Pick(r.Images).Copy(nil), n)
	}
	fit, leftOut := r.Solve(labels, n), r.LeaveOneOut(labels, n)
	for k := range n {
		slope, offset := platt(column(leftOut, n, k), column(labels, n, k))
		for j := range p.Width {
			fit.Weights[k*p.Width+j] *= slope
		}
		fit.Bias[k] = float32(slope*fit.Bias[k]) + offset
		for i := range r.Images {
			leftOut[i*n+k] = float32(slope*leftOut[i*n+k]) + offset
		}
	}
	h := &task.Head{Head: *fit}
	if h.Answers, err = r.Apply(fit); err != nil {
		return nil, err
	}
	for i, z := range h.Answers {
		h.Answers[i] = float32(confidence.Sigmoid(float64(z)))
	}
	for i, image := range r.Images {
		if targets[image] != "" {
			h.Validated = append(h.Validated, task.Example{Image: image, Logits: vector.Convert[float64](leftOut[i*n:][:n]), Target: targets[image]})
		}
	}
	for k := range n {
		claimed := subset.Where(len(targets), func(i int) bool { return targets[i] == "" && h.Answers[i*n+k] >= usualThreshold })
		slices.SortStableFunc(claimed, func(a, b int) int { return cmp.Compare(h.Answers[b*n+k], h.Answers[a*n+k]) })
		h.Assigned = append(h.Assigned, claimed)
	}
	return h, nil
}

// matrix returns targets as [images, tags], with NaN for unknown.
func (t Task) matrix(names, targets []string) ([]float32, error) {
	encode, wanted, labels := t.Encoder(names), make([]float64, len(names)), make([]float32, 0, len(targets)*len(names))
	for _, label := range targets {
		if err := encode(label, wanted); err != nil {
			return nil, err
		}
		for _, w := range wanted {
			if w == task.Unknown {
				w = math.NaN()
			}
			labels = append(labels, float32(w))
		}
	}
	return labels, nil
}

// column copies column k of a matrix with n columns.
func column(matrix []float32, n, k int) []float64 {
	values := make([]float64, len(matrix)/n)
	for i := range values {
		values[i] = float64(matrix[i*n+k])
	}
	return values
}

// platt fits confidence.Sigmoid(slope × score + offset) to the labels that are not NaN (Platt 1999), by Newton's method. A Gaussian prior keeps the result sane
// for a tag with hardly any examples. The slope stays positive, since chance alone can reverse it.
func platt(scores, labels []float64) (slope, offset float32) {
	const usualSlope, slopePrecision, offsetPrecision = 8.0, 1.0 / 16, 1.0 / 9
	a, b := usualSlope/2, 0.0 // b is the logit at a score of 0.5
	for range 40 {
		da, db, aa, ab, bb := float64(slopePrecision*(a-usualSlope)), float64(offsetPrecision*b), slopePrecision, 0.0, offsetPrecision
		for i, y := range labels {
			if math.IsNaN(y) {
				continue
			}
			x := scores[i] - 0.5
			p := confidence.Sigmoid(float64(a*x) + b)
			w := float64(p * (1 - p))
			da, db = da+float64((p-y)*x), db+(p-y)
			aa, ab, bb = aa+float64(w*x*x), ab+float64(w*x), bb+w
		}
		determinant := float64(aa*bb) - float64(ab*ab)
		stepA, stepB := (float64(bb*da)-float64(ab*db))/determinant, (float64(aa*db)-float64(ab*da))/determinant
		if a-stepA < 1 {
			stepA = a - 1
			stepB = (db - float64(ab*stepA)) / bb
		}
		damping := max(1, math.Abs(stepA)/2, math.Abs(stepB))
		a, b = a-stepA/damping, b-stepB/damping
	}
	return float32(a), float32(b - float64(a/2))
}
