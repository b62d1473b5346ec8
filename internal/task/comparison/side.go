package comparison

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
	"pupil/internal/task/classes"
)

// Side collects one model's predictions.
type Side struct {
	// Recalls has the recall that the model is meant to reach for some of its classes. Their false alarms then lead a comparison.
	Recalls confidence.Recalls

	task    task.Task
	classes []string
	scorer  task.Scorer
	images  []seen

	unranked bool  // its answers have no probabilities
	fine     *Side // the same with its own classes, after Regroup
}

// Image is one that a model has answered for.
type Image struct {
	Name, Sum string     // which together recognise it on the other side
	Truth     task.Truth // its label, also if the model lacks that class, and its group
	Grade     task.Grade // of the answer, if it has a label
}

// Labelled reports whether the image has a label.
func (m Image) Labelled() bool { return m.Truth.Class != "" || m.Truth.Target != "" }

func (m Image) key() [2]string { return [2]string{m.Name, m.Sum} }

// seen is an image with the answer of a classifier.
type seen struct {
	Image
	given string
	odds  float32 // the logarithm of those of the first class, if there are two
}

// NewSide starts on a model with some classes.
func NewSide(t task.Task, classes []string) *Side {
	return &Side{task: t, classes: classes, scorer: t.NewScorer()}
}

// Add counts an image. One without a label counts only for a classifier, and only if none has a label.
func (s *Side) Add(p task.Prediction, image Image) error {
	one := seen{Image: image}
	if c, ok := p.(classes.Prediction); ok {
		one.given, one.odds = c.Classes[0].Class, s.odds(c.Classes)
	}
	s.images = append(s.images, one)
	return s.scorer.Add(p, image.Truth)
}

func (s *Side) odds(guesses []classes.Guess) float32 {
	if len(s.classes) != 2 {
		return 0
	}
	other := 1 - guesses[0].Probability
	if len(guesses) > 1 {
		other = guesses[1].Probability
	}
	odds := float32(math.Log(guesses[0].Probability / other))
	if guesses[0].Class != s.classes[0] {
		return -odds
	}
	return odds
}

// labelled returns the images that the scorer has counted, in their order.
func (s *Side) labelled() []seen {
	return slices.DeleteFunc(slices.Clone(s.images), func(m seen) bool { return !m.Labelled() })
}

// Mistakes returns the images whose answers are at least partly wrong, the worst first.
func (s *Side) Mistakes() (wrong []Image) {
	for _, m := range s.labelled() {
		if m.Grade.Right < 1 {
			wrong = append(wrong, m.Image)
		}
	}
	slices.SortStableFunc(wrong, func(a, b Image) int { return task.WorseFirst(a.Grade, b.Grade) })
	return wrong
}

// sample is the labelled images of a side, of which any can be scored again.
type sample struct {
	*Side
	score  task.Score
	images []seen
	blocks []int // of each image; -1: it does not count
}

// reading is the score of some images, taken apart.
type reading struct {
	parts map[string]task.Part
	auc   task.Part // its Count is that of the smaller class, and 0 unless there are two
}

// none is the block to leave out in order to read all images.
const none = -1

// without scores the images outside a block.
func (s *sample) without(block int) reading {
	times := make([]int, len(s.images))
	for i, b := range s.blocks {
		if b >= 0 && b != block {
			times[i] = 1
		}
	}
	if scorer, ok := s.scorer.(task.Itemiser); ok {
		return reading{parts: scorer.Parts(times)}
	} else if s.task.Traits().ByClass {
		return reading{s.recalls(times), s.auc(times)}
	}
	return reading{parts: s.grades(times)}
}

// recalls are the parts of a classifier.
func (s *sample) recalls(times []int) map[string]task.Part {
	parts, wrong, images := map[string]task.Part{}, map[string]int{}, 0
	for i, m := range s.images {
		if times[i] == 0 {
			continue
		}
		p := parts[m.Truth.Class]
		if p.Count++; m.given == m.Truth.Class {
			p.Found++
		} else {
			wrong[m.given]++
		}
		parts[m.Truth.Class], images = p, images+1
	}
	for class, p := range parts {
		p.Value, p.False, p.Others = share(p.Found, p.Count), wrong[class], images-p.Count
		parts[class] = p
	}
	return parts
}

// grades has the one part of a task that cannot take its score apart: the mean share of an answer that is right.
func (s *sample) grades(times []int) map[string]task.Part {
	var all task.Part
	for i, m := range s.images {
		all.Value, all.Count = all.Value+float64(float64(times[i])*m.Grade.Right), all.Count+times[i]
	}
	all.Value /= float64(max(1, all.Count))
	return map[string]task.Part{"": all}
}

// measure names what the mean of the parts is.
func (s *sample) measure() string {
	if _, ok := s.scorer.(task.Itemiser); ok || s.task.Traits().ByClass {
		return s.score.Name
	}
	return "share right"
}

// mostBlocks bounds how often the images are scored again. More groups than this share blocks.
const mostBlocks = 500

// draw returns the samples of some sides, in which only the images that all have labelled count. Each group lies in one block.
func draw(sides ...*Side) (samples []*sample, images, groups int) {
	answered := map[[2]string]int{} // by how many of the first sides
	for k, side := range sides {
		s := &sample{Side: side, score: side.scorer.Score(), images: side.labelled()}
		for _, m := range s.images {
			if answered[m.key()] == k {
				answered[m.key()]++
			}
		}
		samples = append(samples, s)
	}
	numbers := map[string]int{} // of the groups
	for _, s := range samples {
		s.blocks, images = slices.Repeat([]int{-1}, len(s.images)), 0
		for i, m := range s.images {
			if answered[m.key()] < len(sides) {
				continue
			}
			group := cmp.Or(m.Truth.Group, m.Name+"\x00"+m.Sum)
			if _, known := numbers[group]; !known {
				numbers[group] = len(numbers)
			}
			s.blocks[i], images = numbers[group]%mostBlocks, images+1
		}
	}
	return samples, images, len(numbers)
}

func share(some, all int) float64 { return float64(some) / float64(max(1, all)) }
