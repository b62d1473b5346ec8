// Package sorter sorts a collection of images by their features, fast enough to follow someone who is labelling them. It guesses the class of each
// image, estimates how many guesses are right, and groups similar images.
//
// Fits use samples of bounded size, so time grows linearly with the collection.
package sorter

import (
	"context"
	"math"
	"slices"

	"pupil/internal/kernel"
	"pupil/internal/learn/fewshot"
)

// Set is a collection. Results depend on its order, so callers should keep one that labelling does not change.
type Set struct {
	Classes  int
	Features [][]float32
	Labels   []int       // -1: none
	Words    [][]float64 // logits of the classes by their names. nil, or nil for an image: not known
	Threads  int
}

// Guess is the likeliest class of an image.
type Guess struct {
	Class       int // -1: it looks like none of them
	Probability float32
}

// MaxClasses is the most that get guesses: the time of a fit grows with their square.
const MaxClasses = 300

const (
	cells      = 16_000 // images times classes in a fit, of the labelled and of the unlabelled ones
	leastWords = 16     // images that words must have scored before they count
)

// sampleSize bounds the labelled images of a fit, and the unlabelled ones.
func (s Set) sampleSize() int { return max(cells/s.Classes, 4*s.Classes) }

// Guess returns a guess for each image, or nil unless labels or words describe 2 to MaxClasses classes.
func (s Set) Guess(ctx context.Context) ([]Guess, error) {
	if s.hasWords() {
		return s.guess(ctx, true)
	}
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
	p.Information = 1
	if words {
		s.addWords(&p, fitted)
	}
	head, err := fewshot.Fit(ctx, p)
	if err != nil {
		return nil, err
	}
	guesses := make([]Guess, len(s.Labels))
	for at, i := range fitted {
		answer := head.Answers[at*s.Classes:][:s.Classes]
		guesses[i] = (Guess{argmax(answer), slices.Max(answer)})
		if head.Strays[at] {
			guesses[i] = Guess{Class: -1}
		}
	}
	for at, logits := range s.logits(head, rest) {
		guesses[rest[at]] = Guess{argmax(logits), float32(slices.Max(softmax(logits, 1)))}
	}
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

// labelled returns the set with only the classes that have labels, and the numbers that these had before.
func (s Set) labelled() (Set, []int) {
	var classes []int
	labels := slices.Repeat([]int{-1}, len(s.Labels))
	for class, members := range s.byClass() {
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

// byClass lists the labelled images of each class.
func (s Set) byClass() [][]int {
	members := make([][]int, s.Classes)
	for i, label := range s.Labels {
		if label >= 0 {
			members[label] = append(members[label], i)
		}
	}
	return members
}

func (s Set) problem(images []int) fewshot.Problem {
	p := fewshot.Problem{Width: len(s.Features[0]), Classes: s.Classes, Features: matrix(s.Features, images), Sample: s.sampleSize(), Threads: s.Threads}
	for _, i := range images {
		p.Labels = append(p.Labels, s.Labels[i])
	}
	return p
}

func (s Set) addWords(p *fewshot.Problem, images []int) {
	for _, i := range images {
		logits := s.Words[i]
		if logits == nil { // a labelled image, whose hints do not count
			logits = make([]float64, s.Classes)
		}
		p.Hints, p.Likeness = append(p.Hints, softmax(logits, 1)...), append(p.Likeness, float32(slices.Max(logits)))
	}
}

// logits has a row for each of some images.
func (s Set) logits(head *fewshot.Head, images []int) [][]float32 {
	rows := products(s.Features, images, head.Weights)
	for _, row := range rows {
		for k, bias := range head.Bias {
			row[k] += bias
		}
	}
	return rows
}

// matrix copies some rows into one slice.
func matrix(rows [][]float32, some []int) []float32 {
	all := make([]float32, 0, len(some)*len(rows[0]))
	for _, i := range some {
		all = append(all, rows[i]...)
	}
	return all
}

// products returns, for each of some rows, its dot products with the rows of a matrix.
func products(rows [][]float32, some []int, with []float32) (out [][]float32) {
	var ws kernel.Workspace
	for block := range slices.Chunk(some, 256) {
		width := len(rows[0])
		n := len(with) / width
		result := make([]float32, len(block)*n)
		kernel.Gemm(false, true, len(block), n, width, matrix(rows, block), width, with, width, false, result, n, &ws)
		out = slices.AppendSeq(out, slices.Chunk(result, n))
	}
	return out
}

func argmax(v []float32) int { return slices.Index(v, slices.Max(v)) }

// softmax returns the probabilities of logits that are multiplied by a factor.
func softmax[T float32 | float64](logits []T, factor float64) []float64 {
	p, top, sum := make([]float64, len(logits)), slices.Max(logits), 0.0
	for k, v := range logits {
		p[k] = math.Exp(factor * float64(v-top))
		sum += p[k]
	}
	for k := range p {
		p[k] /= sum
	}
	return p
}

// spread picks up to n elements at equal distances.
func spread(all []int, n int) []int {
	some := make([]int, min(len(all), n))
	for i := range some {
		some[i] = all[i*len(all)/len(some)]
	}
	return some
}

func upTo(n int) []int {
	all := make([]int, n)
	for i := range all {
		all[i] = i
	}
	return all
}
