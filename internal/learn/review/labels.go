package review

import (
	"context"
	"math"
	"slices"
)

const (
	topClasses = 8    // likeliest classes that are kept of an image, besides its own
	fewest     = 4    // images of a class whose labels can be judged
	wrongLabel = 0.4  // probability of a wrong label from which on it is reported
	nearness   = 0.05 // a neighbour's vote falls by e with each such step of the cosine
)

// guess is the evidence that an image is of a class.
type guess struct {
	class int
	logit float32 // of a head that has not seen the image
	votes float32 // share of its neighbours'
}

// checkLabels fills in Accuracy and Twins, and reports wrong labels.
func (r *Report) checkLabels(ctx context.Context, copies, groups partition) error {
	s, members := r.space, r.space.byClass()
	if !s.sortable() {
		return nil
	}
	guesses := make([][]guess, len(s.images)) // the first is the label
	alike, measured, err := s.crossValidate(ctx, s.assignFolds(copies), func(i int, logits []float32) { guesses[i] = likeliest(logits, s.images[i].Label) })
	if err != nil || measured == 0 {
		return err
	}
	r.Accuracy = &Accuracy{Images: measured, Alike: alike, Scenes: alike}
	for class, images := range members[:s.classes] {
		if len(images) > 0 && guesses[images[0]] == nil {
			r.Accuracy.Skipped = append(r.Accuracy.Skipped, class)
		}
	}
	if r.InSeries {
		scenes, measured, err := s.crossValidate(ctx, s.sliced(groups), nil)
		if err != nil {
			return err
		}
		if measured > 0 {
			r.Accuracy.Scenes = min(scenes, alike)
		}
	}
	r.Twins = findTwins(guesses, members[:s.classes])
	same := upTo(s.classes)
	for _, t := range r.Twins {
		same = partition(same).with([]link{{a: t.Classes[0], b: t.Classes[1]}})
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

// sortable says whether two classes have labels.
func (s *space) sortable() bool {
	return len(slices.DeleteFunc(s.byClass()[:s.classes], func(members []int) bool { return members == nil })) >= 2
}

// likeliest returns the label and its rivals, these from the likeliest on.
func likeliest(logits []float32, label int) []guess {
	all := append(make([]guess, 0, topClasses+2), guess{class: label, logit: logits[label]})
	for class, logit := range logits {
		at := len(all)
		for at > 1 && all[at-1].logit < logit {
			at--
		}
		if class != label && at <= topClasses {
			all = slices.Insert(all, at, guess{class: class, logit: logit})
			all = all[:min(len(all), topClasses+1)]
		}
	}
	return all
}

// vote counts the labels of an image's neighbours. Its own copies have no say.
func (s *space) vote(image int, guesses []guess, copies partition) {
	var weights [neighbours]float32
	var sum float32
	for k, n := range s.neighbours[image] {
		if s.images[n.image].Label >= 0 && copies.root(int(n.image)) != copies.root(image) {
			weights[k] = float32(math.Exp(float64(n.cosine-1) / nearness))
			sum += weights[k]
		}
	}
	for k, n := range s.neighbours[image] {
		if at := slices.IndexFunc(guesses, func(g guess) bool { return g.class == s.images[n.image].Label }); at >= 0 && sum > 0 {
			guesses[at].votes += weights[k] / sum
		}
	}
}

// wrongLabels reports the labels that either of two [noise] models takes for wrong, and scores them by the mean of both. The one that learns which classes
// get mixed up finds systematic mistakes, but it also suspects the hard images of classes that merely look alike; the even one does neither.
func wrongLabels(guesses [][]guess, classes int) (found []Finding) {
	paired, even := fitNoise(guesses, classes, true), fitNoise(guesses, classes, false)
	for i, g := range guesses {
		if len(g) < 2 {
			continue
		}
		_, a := paired.explain(g)
		_, b := even.explain(g)
		if 1-min(a[0], b[0]) >= wrongLabel {
			others := b[1:len(g)]
			suggested := g[1+slices.Index(others, slices.Max(others))].class
			found = append(found, Finding{Kind: Label, Images: []int{i}, Suggested: suggested, Score: 1 - (a[0]+b[0])/2, Reason: "looks like another class"})
		}
	}
	return found
}
