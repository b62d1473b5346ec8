package main

import (
	"pupil/coordinator/local"
	"pupil/coordinator/wire"
	"pupil/internal/task"
)

// scoresSideBySide is sideBySide for a student whose task is not classes.
func scoresSideBySide(s *local.Summary) (text string) {
	var costs wire.Costs
	if s.Costs != nil {
		costs = *s.Costs
	}
	line := func(score *task.Score, how string, cost *wire.Cost) string {
		if score == nil {
			return "not measured" + costText(cost) + "\n"
		}
		return score.Figure + " " + how + costText(cost) + "\n"
	}
	how := "on new images"
	if s.Score == nil {
		how = "by cross-validation"
	}
	if s.TeacherScore != nil || costs.Teacher != nil {
		text = "teacher  " + line(s.TeacherScore, how, costs.Teacher)
	}
	return text + "student  " + line(s.Score, how, costs.Student)
}
