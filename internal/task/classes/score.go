package classes

import (
	"fmt"
	"slices"

	"pupil/internal/base/plural"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// NewScorer measures top-1 accuracy. It also notes the mean recall, if the images' classes are uneven.
func (Task) NewScorer() task.Scorer {
	return &accuracy{index: map[string]int{}, confusion: map[string]map[string]int{}}
}

type count struct{ right, images int }

type accuracy struct {
	right, images int
	classes       []count // in the order of their first images
	index         map[string]int
	groups        confidence.Groups
	confusion     map[string]map[string]int
}

// Confusion makes it a task.Confuser.
func (a *accuracy) Confusion() map[string]map[string]int { return a.confusion }

func (a *accuracy) Add(p task.Prediction, t task.Truth) error {
	if t.Class == "" {
		return nil
	}
	if _, seen := a.index[t.Class]; !seen {
		a.index[t.Class], a.classes = len(a.classes), append(a.classes, count{})
		a.confusion[t.Class] = map[string]int{}
	}
	class := &a.classes[a.index[t.Class]]
	a.images++
	class.images++
	right, answer := 0, p.(Prediction).Classes[0].Class
	if a.confusion[t.Class][answer]++; answer == t.Class {
		right = 1
	}
	a.right, class.right = a.right+right, class.right+right
	a.groups.Add(t.Group, float64(right))
	return nil
}

func (a *accuracy) Score() task.Score {
	right, images := float64(a.right), float64(max(1, a.images))
	s := task.Score{
		Name: "accuracy", Value: right / images, Images: a.images, Groups: a.groups.Count(), Effect: a.groups.Effect(),
		Text: fmt.Sprintf("right: %d of %s whose class is known, %.1f%%", a.right, plural.Count(a.images, "image"), 100*right/images),
	}
	s.Margin = confidence.Margin(s.Value, confidence.Worth(s.Images, s.Effect))
	if mean, uneven := a.meanRecall(); uneven {
		s.Notes, s.Details = []string{fmt.Sprintf("the classes are uneven; their mean recall is %.1f%%", 100*mean)}, map[string]float64{"mean_recall": mean}
	}
	return s
}

func (a *accuracy) meanRecall() (mean float64, uneven bool) {
	const skew = 3 // beyond which a job aims at the mean recall
	sum, sizes := 0.0, []int(nil)
	for _, c := range a.classes {
		sum, sizes = sum+float64(c.right)/float64(c.images), append(sizes, c.images)
	}
	return sum / float64(max(1, len(sizes))), sizes != nil && slices.Max(sizes) > skew*slices.Min(sizes)
}
