package boxes

import (
	"slices"

	"pupil/internal/base/random/elementary"
	"pupil/internal/data/target"
	"pupil/internal/task/scene"
)

const (
	doubt = 0.2 // the score from which a box of the averaged student is not taught as background
	veto  = 0.5 // the teacher's probability of background below which a place is not either
)

// guess returns the objects of an unlabelled piece, in the view: those of the averaged student, which are doubtful unless both teachers are sure enough.
func (c *criterion) guess(p *scene.Piece) (objects []object) {
	toView := p.ToPlain.Inverse()
	for _, f := range Decode(p.Guess, c.classes, doubt) {
		box, score := toView.Rect(f.Box), f.Score
		if slices.ContainsFunc(objects, func(o object) bool { return o.class == f.Class && nested(o.box, box) }) { // it would breed more of its like
			continue
		}
		if p.Answers != nil {
			score += float64(c.Trust * (c.agreement(p, core(box), f.Class) - score))
		}
		objects = append(objects, object{f.Class, box, score < c.Confidence, 1})
	}
	return objects
}

// nested reports whether most of one box lies in the other.
func nested(a, b target.Rect) bool { return a.Within(b).Area() > 0.6*min(a.Area(), b.Area()) }

// agreement is the teacher's mean probability of a class in a part of the view.
func (c *criterion) agreement(p *scene.Piece, r target.Rect, class int) (mean float64) {
	const points = 3
	for i := range points * points {
		at := scene.Centre(i/points, i%points, points, points)
		mean += c.answer(p, scene.Point{X: r[0] + float64(at.X*r.Width()), Y: r[1] + float64(at.Y*r.Height())}, class) / (points * points)
	}
	return mean
}

// answer is the teacher's probability of a kind at a point of the view.
func (c *criterion) answer(p *scene.Piece, at scene.Point, kind int) float64 {
	clear(c.kinds)
	scene.Add(c.kinds, p.Answers, p.ToImage.Apply(at), 1)
	return elementary.Exp(c.kinds[kind])
}

// missed reports whether the teacher sees an object at a point of an unlabelled piece. If the student has found none there, that is no lesson in background.
func (c *criterion) missed(p *scene.Piece, at scene.Point) bool {
	return p.Answers != nil && p.ToImage.Apply(at).In(scene.Whole) && c.answer(p, at, c.classes) < veto
}
