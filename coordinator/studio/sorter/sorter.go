// Package sorter sorts a collection of images by their features, fast enough to follow someone who is labelling them. It guesses the class of each
// image, estimates how many guesses are right, and groups similar images.
//
// Fits use samples of bounded size, so time grows linearly with the collection.
package sorter

import (
	"context"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/data/assisted"
	"pupil/internal/kernel/vector"
	"pupil/internal/learn/fewshot"
)

// Set is a collection. Results depend on its order, so callers should keep one that labelling does not change.
type Set struct {
	Classes  int
	Features [][]float32
	Labels   []int       // -1: none
	Words    [][]float64 // zero-shot logits from the class names; nil if unknown, for one image or for all
	Test     [][]float32 // features of more images to guess, which have no part in any fit
	Threads  int

	Assisted []assisted.Kind // how each label came about; nil: all are the user's own
}

// Guess is the likeliest class of an image.
type Guess struct {
	Class       int // -1: it looks like none of them
	Probability float32
	ByName      bool // words have had a part in it
}

// MaxClasses limits the classes for guessing, since the time of a fit grows with the square of their number.
const MaxClasses = 300

const (
	cells      = 16_000 // limit on images times classes in a sample
	leastWords = 16     // images that words must have scored before they count
)

// sampleSize limits the labelled images of a fit, and separately the unlabelled ones.
func (s Set) sampleSize() int { return max(cells/s.Classes, 4*s.Classes) }

// Guess returns a guess for each image and then for each of Test, or nil unless labels or words describe 2 to MaxClasses classes.
func (s Set) Guess(ctx context.Context) ([]Guess, error) {
	if s.hasWords() {
		return s.byNames(ctx)
	}
	return s.byLabels(ctx)
}

func (s Set) byLabels(ctx context.Context) ([]Guess, error) {
	s, classes := s.labelled() // the mutual information would fill an empty class with any cluster
	guesses, err := s.guess(ctx, false)
	for i, g := range guesses {
		if g.Class >= 0 {
			guesses[i].Class = classes[g.Class]
		}
	}
	return guesses, err
}

func (s Set) guess(ctx context.Context, words bool) ([]Guess, error) {
	if s.Classes < 2 || s.Classes > MaxClasses {
		return nil, nil
	}
	var fitted, rest []int // words may have scored only some images so far
	for i, label := range s.Labels {
		if !words || label >= 0 || s.Words[i] != nil {
			fitted = append(fitted, i)
		} else {
			rest = append(rest, i)
		}
	}
	p := s.problem(fitted)
	p.Information, p.CheckClaims = 1, true
	if words {
		s.addWords(&p, fitted)
	}
	head, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	guesses := make([]Guess, len(s.Labels)+len(s.Test))
	for at, i := range fitted {
		answer := head.Answers[at*s.Classes:][:s.Classes]
		guesses[i] = Guess{vector.Argmax(answer), slices.Max(answer), words}
		if head.Strays[at] {
			guesses[i] = Guess{Class: -1}
		}
	}
	for i := range s.Test {
		rest = append(rest, len(s.Labels)+i)
	}
	s.Features = slices.Concat(s.Features, s.Test)
	head.Logits(s.rows(rest), s.Threads, func(at int, logits []float32) {
		guesses[rest[at]] = Guess{vector.Argmax(logits), float32(confidence(logits, 1)), words}
	})
	return guesses, nil
}

func (s Set) hasWords() bool {
	scored := 0
	for _, logits := range s.Words {
		if logits != nil {
			scored++
		}
	}
	return scored > 0 && scored >= min(leastWords, len(s.Labels))
}

// labelled drops the classes without labels. It also returns the original indices of the remaining classes.
func (s Set) labelled() (Set, []int) {
	var classes []int
	labels := slices.Repeat([]int{-1}, len(s.Labels))
	for class, members := range subset.ByClass(s.Labels, s.Classes) {
		for _, i := range members {
			labels[i] = len(classes)
		}
		if len(members) > 0 {
			classes = append(classes, class)
		}
	}
	s.Classes, s.Labels, s.Words = len(classes), labels, nil
	return s, classes
}

func (s Set) rows(images []int) vector.Rows { return vector.List(s.Features).Pick(images) }

func (s Set) problem(images []int) fewshot.Problem {
	p := fewshot.From(s.rows(images), subset.Pick(s.Labels, images), s.Classes, s.Threads)
	p.Sample = s.sampleSize()
	return p
}

func (s Set) addWords(p *fewshot.Problem, images []int) {
	for _, i := range images {
		logits := s.Words[i]
		if logits == nil { // a labelled image, whose hints do not count
			logits = make([]float64, s.Classes)
		}
		p.Hints, p.Likeness = append(p.Hints, logits...), append(p.Likeness, float32(slices.Max(logits)))
		vector.Softmax(p.Hints[len(p.Hints)-s.Classes:])
	}
}

// confidence returns the largest probability after multiplying the logits by factor.
func confidence(logits []float32, factor float64) float64 {
	p := make([]float64, len(logits))
	for k, v := range logits {
		p[k] = factor * float64(v)
	}
	vector.Softmax(p)
	return slices.Max(p)
}
