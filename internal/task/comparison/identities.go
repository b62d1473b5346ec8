package comparison

import (
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/kernel/vector"
	"pupil/internal/task"
	"pupil/internal/task/classes"
)

// Identify returns the side of a network that is used as a gallery uses it. Each image gets the class of the most similar one outside its own group, by
// their unit features [n, width]. An image whose class has no such other can only mislead, and is not scored.
//
// The images of an identity depend on each other, since they are each other's answers. Where the identities are many, these are therefore the groups.
func Identify(images []Image, unit []float32, width, threads int) (*Side, error) {
	var names []string
	for _, m := range images {
		names = append(names, m.Truth.Class)
	}
	s := NewSide(classes.Task{}, subset.Without(names, nil))
	s.unranked = true
	nearest, findable := make([]int, len(images)), make([]bool, len(images))
	vector.Flat(unit, width).Products(unit, threads, func(i int, cosines []float32) {
		own := images[i].Truth
		for k, other := range images {
			if k == i || own.Group != "" && other.Truth.Group == own.Group {
				cosines[k] = -2
			} else if other.Truth.Class == own.Class {
				findable[i] = true
			}
		}
		nearest[i] = vector.Argmax(cosines)
	})
	for i, m := range images {
		if !findable[i] {
			continue
		}
		if len(s.classes) >= grouping.LeastMeasured {
			m.Truth.Group = m.Truth.Class
		}
		if m.Grade = (task.Grade{Label: m.Truth.Class, Answer: names[nearest[i]]}); m.Grade.Answer == m.Grade.Label {
			m.Grade.Right = 1
		}
		if err := s.Add(classes.Prediction{Classes: []classes.Guess{{Class: m.Grade.Answer}}}, m); err != nil {
			return nil, err
		}
	}
	return s, nil
}
