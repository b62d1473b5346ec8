// Package swap finds labels that were exchanged between classes, as happens when two folders change places or a table's numbers shift.
//
// Such labels form a cycle: the images of a class have the label of a second one, whose images have that of the first, perhaps by way of further classes.
// Most honest changes form none. At a new site a model's answers drift towards a few classes, and a correction or a merge moves labels one way.
package swap

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/coordinator/plan/threshold"
	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
)

// Link counts the images that have one class by the old model or their old label, and another by their new label.
type Link struct {
	Old, New string
	Images   int
}

// Among returns the cycles among images that come back with other labels. moved counts them by their old and their new label, and before has all old
// images of each class. Each link must take more of its class than wrong labels usually are.
func Among(moved map[[2]string]int, before map[string]int) []Link {
	return slices.Concat(cycles(moved, func(l Link) bool { return exceeds(l.Images, before[l.Old], threshold.WrongLabels) })...)
}

// Answer is what the old model says to a labelled image.
type Answer struct {
	Label, Guess string
	Lead         float64 // of the guess's logit over the next one
}

func (a Answer) right() bool { return a.Guess == a.Label }

// Against returns the cycles in which the labels of new images contradict a model. usual are its answers for images with labels that it is known to follow.
//
// However weak a model is, it is no worse than chance. So each link must have more images than the model agrees with under that label. Images that were
// chosen for being mistakes pass that test too. A cycle therefore counts only if the model agrees with most other labels, or is too sure of its answers.
func Against(given, usual []Answer) (found []Link) {
	counts := map[[2]string]int{}
	for _, a := range given {
		counts[[2]string{a.Guess, a.Label}]++
	}
	for _, c := range cycles(counts, func(l Link) bool { return exceeds(l.Images, l.Images+counts[[2]string{l.New, l.New}], 0.5) }) {
		others := slices.DeleteFunc(slices.Clone(given), c.labels)
		if agreed := len(subset.Where(len(others), func(i int) bool { return others[i].right() })); exceeds(agreed, len(others), 0.5) || c.tooSure(given, usual) {
			found = append(found, c...)
		}
	}
	return found
}

type cycle []Link

// labels reports whether an answer's label is among the cycle's classes.
func (c cycle) labels(a Answer) bool {
	return slices.ContainsFunc(c, func(l Link) bool { return l.New == a.Label })
}

// links reports whether an answer is among the cycle's contradictions.
func (c cycle) links(a Answer) bool {
	return slices.ContainsFunc(c, func(l Link) bool { return l.New == a.Label && l.Old == a.Guess })
}

// tooSure reports whether the contradictions are surer than the answers that are mistakes if the labels are swapped. It ranks each lead from 0 to 1 among
// those of the usual right answers, and compares the two mean ranks as Wilcoxon's test does. An even rank has a variance of 1/12.
func (c cycle) tooSure(given, usual []Answer) bool {
	var right, mistakes, contradictions []float64
	for _, a := range usual {
		if !a.right() {
			mistakes = append(mistakes, a.Lead)
		} else if c.labels(a) {
			right = append(right, a.Lead)
		}
	}
	assumed := min(threshold.MistakeRank, 2*float64(len(mistakes)+1)/float64(len(usual)+2)) // The rarer mistakes are, the less sure.
	for _, a := range given {
		if c.links(a) {
			contradictions = append(contradictions, a.Lead)
		} else if c.labels(a) || !a.right() {
			mistakes = append(mistakes, a.Lead)
		}
	}
	slices.Sort(right)
	ranks := func(leads []float64) (sum float64) {
		for _, lead := range leads {
			below, _ := slices.BinarySearch(right, lead)
			sum += float64(below) / float64(max(1, len(right)))
		}
		return sum
	}
	n, m := float64(len(contradictions)), float64(len(mistakes)+threshold.AssumedMistakes)
	ahead := ranks(contradictions)/n - (ranks(mistakes)+threshold.AssumedMistakes*assumed)/m
	return len(right) > 0 && ahead > threshold.SurerErrors*math.Sqrt((1/n+1/m)/12)
}

// exceeds reports whether the 95% interval of a count's share lies above a limit.
func exceeds(some, all int, share float64) bool {
	low, _ := confidence.Interval(float64(some)/float64(max(1, some, all)), max(some, all))
	return low > share
}

// cycles follows each class's largest link, as long as that is large and passes a test, and returns the paths that come back.
func cycles(counts map[[2]string]int, passes func(Link) bool) (found []cycle) {
	next := map[string]Link{}
	for pair, n := range counts {
		l, best := Link{pair[0], pair[1], n}, next[pair[0]]
		if l.Old != l.New && n >= threshold.SwappedImages && passes(l) && cmp.Or(n-best.Images, cmp.Compare(best.New, l.New)) > 0 {
			next[l.Old] = l
		}
	}
	for _, first := range slices.Sorted(maps.Keys(next)) {
		var path cycle
		for l, ok := next[first]; ok; l, ok = next[l.New] {
			path = append(path, l)
			delete(next, l.Old)
		}
		if len(path) == 0 {
			continue
		}
		if start := slices.IndexFunc(path, func(l Link) bool { return l.Old == path[len(path)-1].New }); start >= 0 {
			found = append(found, path[start:])
		}
	}
	return found
}
