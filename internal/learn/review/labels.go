package review

import (
	"context"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
)

// Trusted is the cross-validated accuracy below which features are too weak to judge labels.
const Trusted = 0.7

const (
	topClasses = 8    // classes kept for each image besides its label
	fewest     = 4    // images that a class needs before its labels are judged
	wrongLabel = 0.4  // a label is reported if it is wrong with at least this probability
	nearness   = 0.05 // a neighbour's vote is proportional to exp(cosine / nearness)
)

// guess is the evidence that an image belongs to a class.
type guess struct {
	class int
	logit float32 // of a head that has not seen the image
	votes float32 // share of the neighbours' votes
}

// checkLabels fills in Accuracy and Twins, and reports wrong labels.
func (r reviewer) checkLabels(ctx context.Context, copies, groups subset.Partition) error {
	s, members := r.space, r.space.members
	if !s.sortable() {
		return nil
	}
	guesses := make([][]guess, len(s.images)) // the first is the label
	alike, measured, err := s.crossValidate(ctx, s.assignFolds(copies), func(i int, logits []float32) { guesses[i] = likeliest(logits, s.images[i].Label) })
	if err != nil || !slices.ContainsFunc(guesses, func(g []guess) bool { return g != nil }) {
		return err
	}
	r.Accuracy = &Accuracy{Images: measured, Alike: alike, Scenes: alike}
	for class, images := range members {
		if len(images) > 0 && guesses[images[0]] == nil {
			r.Accuracy.Skipped = append(r.Accuracy.Skipped, class)
		}
	}
	if r.InSeries {
		scenes, measured, err := s.crossValidate(ctx, s.sliced(groups), func(int, []float32) {})
		if err != nil {
			return err
		}
		if measured > 0 {
			r.Accuracy.Scenes = min(scenes, alike)
		}
	}
	r.Twins = findTwins(guesses, members)
	same := subset.Partition(subset.All(s.classes))
	for _, t := range r.Twins {
		same.Join(t.Classes[0], t.Classes[1])
	}
	for i, unfit := range r.unfit() {
		if label := s.images[i].Label; guesses[i] == nil || unfit || len(members[label]) < fewest {
			guesses[i] = nil
		} else {
			s.vote(i, guesses[i], copies)
			guesses[i] = mergeTwins(guesses[i], same)
		}
	}
	r.Findings = append(r.Findings, wrongLabels(guesses, s.classes)...)
	return nil
}

// sortable reports whether at least two classes have labelled images.
func (s *space) sortable() bool {
	return len(subset.Where(s.classes, func(class int) bool { return s.members[class] != nil })) >= 2
}

// likeliest returns the label, followed by the other top classes in descending order.
func likeliest(logits []float32, label int) []guess {
	all := append(make([]guess, 0, min(len(logits), topClasses+1)), guess{class: label, logit: logits[label]})
	for class, logit := range logits {
		at := len(all)
		for at > 1 && all[at-1].logit < logit {
			at--
		}
		if class != label && at <= topClasses {
			all = slices.Insert(all[:min(len(all), topClasses)], at, guess{class: class, logit: logit})
		}
	}
	return all
}

// vote weighs the labels of an image's neighbours, ignoring its own copies.
func (s *space) vote(image int, guesses []guess, copies subset.Partition) {
	var weights [neighbours]float32
	var sum float32
	for k, n := range s.neighbours[image] {
		if s.images[n.Index].Label >= 0 && copies.Root(int(n.Index)) != copies.Root(image) {
			weights[k] = float32(math.Exp(float64(n.Cosine-1) / nearness))
			sum += weights[k]
		}
	}
	for k, n := range s.neighbours[image] {
		if at := slices.IndexFunc(guesses, func(g guess) bool { return g.class == s.images[n.Index].Label }); at >= 0 && sum > 0 {
			guesses[at].votes += weights[k] / sum
		}
	}
}

// wrongLabels reports the labels that either of two [noise] models considers wrong, scored by the mean of both. The paired model learns which classes get mixed
// up, so it finds systematic mistakes but also suspects hard images of similar classes. The even model does neither.
func wrongLabels(guesses [][]guess, classes int) (found []Finding) {
	paired, even := fitNoise(guesses, classes, true), fitNoise(guesses, classes, false)
	for i, g := range guesses {
		if len(g) < 2 {
			continue
		}
		_, a := paired.explain(g)
		_, b := even.explain(g)
		if 1-min(a[0], b[0]) >= wrongLabel {
			suggested := g[1+vector.Argmax(b[1:len(g)])].class
			found = append(found, Finding{Kind: Label, Images: []int{i}, Suggested: suggested, Score: 1 - (a[0]+b[0])/2, Reason: "looks like another class"})
		}
	}
	return found
}
