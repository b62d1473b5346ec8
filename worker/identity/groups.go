package identity

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"pupil/internal/base/subset"
	"pupil/internal/kernel/vector"
	"pupil/internal/model"
	"pupil/internal/model/gallery"
)

// group is a photograph with several faces.
type group struct {
	model.Result
	rows     [][]float32        // the unit features of each face
	likeness []gallery.Likeness // of each face, to the gallery as it was when the last round began
}

// addGroups enrols one face of each group. It goes in rounds, so that the people who are easy to pick out can be passed over in the others' photographs:
// first those who have entries, then those whose face is the only one that recurs, and then the rest.
func (e *enrolment) addGroups(g *gallery.Gallery, s *Enrolled) error {
	waiting := slices.Sorted(maps.Keys(e.groups))
	for _, ready := range []func([]*group) bool{hasEntries, oneRecurs, oneRecurs, func([]*group) bool { return true }} {
		if len(waiting) == 0 {
			break
		}
		e.compareGroups(g, waiting)
		var later []string
		for _, name := range waiting {
			if !ready(e.groups[name]) {
				later = append(later, name)
			} else if err := e.addGroupsOf(g, name, s); err != nil {
				return err
			}
		}
		waiting = later
	}
	return nil
}

// compareGroups compares the faces in some identities' groups with the gallery.
func (e *enrolment) compareGroups(g *gallery.Gallery, identities []string) {
	var rows []float32
	var names []string
	var groups []*group
	for _, name := range identities {
		for _, p := range e.groups[name] {
			groups, rows, names = append(groups, p), append(rows, p.Pooled...), append(names, slices.Repeat([]string{name}, len(p.Faces))...)
		}
	}
	rows = model.Unit(rows, g.Width)
	each, likeness := slices.Collect(slices.Chunk(rows, g.Width)), g.Likenesses(rows, names)
	for _, p := range groups {
		n := len(p.Faces)
		p.rows, p.likeness, each, likeness = each[:n], likeness[:n], each[n:], likeness[n:]
		if g.Len() == 1 {
			p.takeNearest()
		}
	}
}

// takeNearest chooses a face where a gallery of one photograph has no threshold yet. It takes the face that is clearly nearer to that photograph than the others.
func (p *group) takeNearest() {
	order := subset.All(len(p.Faces))
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(p.likeness[b].Other, p.likeness[a].Other) })
	nearest := &p.likeness[order[0]]
	nearest.Taken = plainlyNearer(nearest.Other, p.likeness[order[1]].Other)
}

func hasEntries(groups []*group) bool { return !math.IsInf(groups[0].likeness[0].Own, -1) }

// plainlyNearer reports whether one cosine stands for a distance well below another's. The ratio is that by which a gallery estimates its threshold.
func plainlyNearer(a, b float64) bool { return 1-a < 0.82*0.82*(1-b) }

// oneRecurs reports whether the first group has one free face that is plainly nearer to the other groups than the rest are.
func oneRecurs(groups []*group) bool {
	var cosines []float64
	for _, i := range groups[0].free() {
		cosines = append(cosines, groups[0].recurrence(i, groups))
	}
	slices.Sort(cosines)
	n := len(cosines)
	return n < 2 || plainlyNearer(cosines[n-1], cosines[n-2])
}

// free lists the faces that are not another enrolled person's, the largest first.
func (p *group) free() []int {
	return subset.Where(len(p.Faces), func(i int) bool { return !p.likeness[i].Taken })
}

// recurrence is the mean cosine of a face with the nearest free face in each of some other groups, or 0 if there is none.
func (p *group) recurrence(i int, groups []*group) float64 {
	const enough = 16
	var sum, count float64
	for _, other := range groups[:min(len(groups), enough)] {
		if other.Sum == p.Sum {
			continue
		}
		nearest := -1.0
		for _, k := range other.free() {
			nearest = max(nearest, vector.Dot(p.rows[i], other.rows[k]))
		}
		sum, count = sum+nearest, count+1
	}
	return sum / max(1, count)
}

// addGroupsOf enrols a face of each of an identity's groups.
func (e *enrolment) addGroupsOf(g *gallery.Gallery, identity string, s *Enrolled) error {
	var first []float32
	for _, p := range e.groups[identity] {
		d := Doubt{Image: p.Name, Identity: identity, Problem: OnlyOthers, Faces: len(p.Faces)}
		if len(p.free()) > 0 {
			chosen, matched := p.choose(e.groups[identity], first)
			if err := e.addOne(g, identity, p.Name, p.Pooled[chosen*g.Width:][:g.Width], s); err != nil {
				return err
			}
			if first == nil {
				first = p.rows[chosen]
			}
			switch d.Problem, d.Box = SeveralFaces, &p.Faces[chosen].Box; {
			case matched:
				d.choice = "the one most like the other photographs of " + identity
			case chosen > 0:
				d.choice = "the largest that is nobody else's as " + identity
			default:
				d.choice = "the largest as " + identity
			}
		}
		s.Doubts = append(s.Doubts, d)
	}
	return nil
}

// choose picks the free face that is most like the identity's entries. Without entries it picks the face that recurs in the identity's groups, is unlike
// other people, and is like the first that was picked, which may be nil. matched is false if there was nothing to go by but the faces' sizes.
func (p *group) choose(groups []*group, first []float32) (chosen int, matched bool) {
	free := p.free()
	if !hasEntries(groups) && !slices.ContainsFunc(groups, func(other *group) bool { return other.Sum != p.Sum }) {
		return free[0], false
	}
	scores := make([]float32, len(free))
	for k, i := range free {
		score := p.likeness[i].Own
		if !hasEntries(groups) {
			if score = p.recurrence(i, groups) - max(-1, p.likeness[i].Other); first != nil {
				score += vector.Dot(p.rows[i], first)
			}
		}
		scores[k] = float32(score)
	}
	return free[vector.Argmax(scores)], true
}
