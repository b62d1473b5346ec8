package comparison

import (
	"cmp"
	"slices"

	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// This file holds what only a classifier of two classes has: the trade between finding one of them and false alarms.

// Curve is the recall of a class against its false alarms, at every threshold.
type Curve struct {
	Class, Other string
	Points       []Point // from the strictest threshold to the laxest
	Operating    Point   // of the answers that the model gives
}

// Point has two shares: of the other class's images that are flagged, and of the class's own that are found.
type Point struct{ FalseAlarms, Recall float64 }

// Curve returns that of the class with a wanted recall, or else of the rarer one. It is nil unless the model and the images have the same two classes.
func (s *Side) Curve() *Curve {
	samples, _, _ := draw(s)
	all := samples[0].without(none)
	if all.auc.Count == 0 {
		return nil
	}
	c := &Curve{Class: s.classes[0], Other: s.classes[1]}
	order := cmp.Or(cmp.Compare(s.Recalls[c.Class], s.Recalls[c.Other]), cmp.Compare(all.parts[c.Other].Count, all.parts[c.Class].Count), cmp.Compare(c.Other, c.Class))
	if order < 0 {
		c.Class, c.Other = c.Other, c.Class
	}
	p := all.parts[c.Class]
	c.Points, c.Operating = s.points(samples[0].images, c.Class), Point{share(p.False, p.Others), p.Value}
	return c
}

// points lowers the threshold of a class past each of some images, which it sorts.
func (s *Side) points(images []seen, class string) []Point {
	if slices.SortFunc(images, func(a, b seen) int { return cmp.Compare(b.odds, a.odds) }); class != s.classes[0] {
		slices.Reverse(images)
	}
	points, at := []Point{{}}, Point{}
	for i, m := range images {
		if m.Truth.Class == class {
			at.Recall++
		} else {
			at.FalseAlarms++
		}
		if i+1 == len(images) || images[i+1].odds != m.odds {
			points = append(points, at)
		}
	}
	for i, p := range points {
		points[i] = Point{p.FalseAlarms / at.FalseAlarms, p.Recall / at.Recall}
	}
	return points
}

// auc is the area under the curve of the images that count. It is zero unless they and the model have the same two classes.
func (s *sample) auc(times []int) task.Part {
	if len(s.classes) != 2 || s.unranked {
		return task.Part{}
	}
	var odds [2][]float32
	for i, m := range s.images {
		if k := slices.Index(s.classes, m.Truth.Class); times[i] > 0 && k < 0 {
			return task.Part{}
		} else if times[i] > 0 {
			odds[k] = append(odds[k], m.odds)
		}
	}
	if odds[0] == nil || odds[1] == nil {
		return task.Part{}
	}
	return task.Part{Value: confidence.AUC(odds[0], odds[1]), Count: min(len(odds[0]), len(odds[1]))}
}
