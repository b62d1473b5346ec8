package fewshot

import (
	"context"
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Names holds what an image-text model makes of the classes' names.
type Names struct {
	Scores []float32 // zero-shot logits, [images, Classes]
	Other  int       // the class that means "none of these", whose scores are ignored; -1: there is none

	uneven bool // nothing pulls the classes towards equal sizes
}

// The settings of the refinement, chosen on three sets of photographs with even, uneven and absent classes (docs/few-labels.md).
const (
	refinements = 8
	nameWeight  = 1.5  // of the zero-shot logits
	voteWeight  = 28   // of the other images' vote
	quorum      = 10   // images per class at which the vote has half that weight
	shrinkage   = 0.03 // the ridge penalty, relative to the sum of squares of an average class
	debiasing   = 0.3  // share of a name's bias that is removed
	evenness    = 3    // strength of the pull towards classes of equal size
	otherGap    = 9    // logits by which "none of these" is below the best-named images
)

// refinement turns zero-shot scores into class probabilities on which similar images agree. It repeats
//
//	belief = softmax(score + vote + offset)
//
// An image's vote is what the beliefs of all other images predict for its features. Its own belief is left out, or a mistake would confirm itself.
// A class's offset stands for the prior; see [refinement.offsets].
type refinement struct {
	classes, other         int
	uneven                 bool
	labels                 []int
	scores, votes, beliefs []float32 // [images, classes]
}

// Vote refines the zero-shot logits of n rows of features, and returns their class probabilities. The classes may have any sizes.
func Vote(ctx context.Context, features, logits []float32, n int) ([]float32, error) {
	f, err := newFit(Problem{
		Width: len(features) / n, Classes: len(logits) / n, Features: features, Labels: slices.Repeat([]int{-1}, n), Sample: n,
		Names: &Names{Scores: logits, Other: -1, uneven: true},
	}, nil)
	if err != nil {
		return nil, err
	}
	defer f.ws.Join()
	return f.refine(ctx)
}

// refine returns the class probabilities of the sample's images.
func (f *fit) refine(ctx context.Context) ([]float32, error) {
	r := refinement{classes: f.Classes, other: f.Names.Other, uneven: f.Names.uneven, labels: subset.Pick(f.Labels, f.sample)}
	r.scores = vector.Flat(f.Names.Scores, f.Classes).Pick(f.sample).Copy(nil)
	r.votes, r.beliefs = make([]float32, len(r.scores)), make([]float32, len(r.scores))
	r.calibrate()
	r.believe(0)
	perClass := float64(len(f.sample)) / float64(f.Classes)
	regression := newRidge(f.x, f.Width, shrinkage*length*length*perClass, &f.ws)
	for range refinements {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		regression.leaveOneOut(r.votes, r.beliefs, f.Classes)
		r.believe(float32(voteWeight * perClass / (perClass + quorum)))
	}
	return r.beliefs, nil
}

func (r *refinement) row(matrix []float32, image int) []float32 {
	return matrix[image*r.classes:][:r.classes]
}

// calibrate reduces the bias of each name, and scores "none of these" so that it wins where an image's best name falls below a threshold.
func (r *refinement) calibrate() {
	best := make([]float32, len(r.labels))
	for i := range best {
		scores := r.row(r.scores, i)
		if r.other >= 0 {
			scores[r.other] = slices.Min(scores) - 100 // so that it has no part in what follows
		}
		best[i] = slices.Max(scores)
	}
	biases := r.biases(best)
	threshold := slices.Sorted(slices.Values(best))[len(best)*95/100] - otherGap
	for i := range best {
		scores := r.row(r.scores, i)
		for k, bias := range biases {
			scores[k] -= float32(debiasing * bias)
		}
		if r.other >= 0 {
			scores[r.other] = slices.Max(scores) + threshold - best[i]
		}
	}
}

// biases returns each name's mean score on the images of other classes, relative to their best. A vague name such as "trash" scores high on all of them.
func (r *refinement) biases(best []float32) []float64 {
	sums, weights := make([]float64, r.classes), make([]float64, r.classes)
	zeros, logP, p := make([]float32, r.classes), make([]float64, r.classes), make([]float64, r.classes)
	for i := range best {
		softmax(r.row(r.scores, i), zeros, logP, p)
		for k, score := range r.row(r.scores, i) {
			weight := 1.001 - p[k] // above 0 even if all images are of this class
			sums[k] += float64(weight * float64(score-best[i]))
			weights[k] += weight
		}
	}
	for k := range sums {
		sums[k] /= weights[k]
	}
	return sums
}

// believe updates the beliefs from the scores and the weighted votes. A labelled image keeps its label.
func (r *refinement) believe(weight float32) {
	logits, logP, p := make([]float32, r.classes), make([]float64, r.classes), make([]float64, r.classes)
	update := func(offsets []float32) {
		for i, label := range r.labels {
			belief, votes := r.row(r.beliefs, i), r.row(r.votes, i)
			if label >= 0 {
				belief[label] = 1
				continue
			}
			for k, score := range r.row(r.scores, i) {
				logits[k] = float32(nameWeight*score) + float32(weight*votes[k])
			}
			softmax(logits, offsets, logP, p)
			for k := range belief {
				belief[k] = float32(max(p[k], 1e-15)) // denormals would slow the products down
			}
		}
	}
	update(make([]float32, r.classes))
	if !r.uneven {
		update(r.offsets())
	}
}

// offsets solves offset = -evenness × log(size / mean size), where a class's size is the sum of its beliefs once the offsets are added. These are the
// iterations of Sinkhorn's algorithm with a soft constraint.
//
// The vote favours large classes, and the offsets small ones. They are strong enough to give a poorly named class a cluster that is in doubt, but
// bounded, so that a class that does not occur takes few images from the others. "None of these" may have any size, and gets no offset.
func (r *refinement) offsets() []float32 {
	const iterations, floor = 12, 0.03 // the floor is a share of the mean size
	offsets := make([]float64, r.classes)
	named := subset.Where(r.classes, func(k int) bool { return k != r.other })
	for range iterations {
		sizes, mean := r.sizes(offsets), 0.0
		for _, k := range named {
			mean += sizes[k] / float64(len(named))
		}
		for _, k := range named {
			goal := float64(-evenness * elementary.Log((sizes[k]/mean+floor)/(1+floor)))
			offsets[k] += float64((goal - offsets[k]) / (1 + evenness))
		}
	}
	return vector.Convert[float32](offsets)
}

// sizes sums the beliefs that the unlabelled images would have with offsets added to their logits.
func (r *refinement) sizes(offsets []float64) []float64 {
	sizes, factors := make([]float64, r.classes), make([]float32, r.classes)
	for k, offset := range offsets {
		factors[k] = float32(elementary.Exp(offset))
	}
	for i, label := range r.labels {
		if label >= 0 {
			continue
		}
		belief := r.row(r.beliefs, i)
		sum := vector.Dot(belief, factors)
		for k, p := range belief {
			sizes[k] += float64(p*factors[k]) / sum
		}
	}
	return sizes
}
