package command

import (
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/task"
)

// scoreSummary ends the run of a student whose task has a score but no verdict.
func scoreSummary(s *evaluate.Summary) string {
	score := "not measured, because no labelled images were held out"
	if s.Score.Images > 0 {
		score = s.Score.Text + "  (on " + count(s.Score.Images, "new image") + ")"
	}
	return "\n" + useIt(s.Student) + "\nstudent  " + score + "\n" + s.Sites.Text()
}

// scoresSideBySide is sideBySide for a student whose task is not classes.
func scoresSideBySide(s *evaluate.Summary) (text string) {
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
	how := "on new images" + fromHome(s)
	if s.Score == nil {
		how = "by cross-validation"
	}
	if s.TeacherScore != nil || costs.Teacher != nil {
		text = "teacher  " + line(s.TeacherScore, how, costs.Teacher)
	}
	if s.Agreement != nil {
		return text + "student  " + line(s.Agreement, "against its teacher, on new images", costs.Student)
	}
	return text + "student  " + line(s.Score, how, costs.Student)
}
