package command

import (
	"fmt"
	"math"
	"path/filepath"
	"strings"

	"pupil/coordinator/plan"
	"pupil/internal/base/system"
	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// This file holds what train and update print without --verbose.

// briefPlan is printMade with one line for all that the check has found.
func briefPlan(r *plan.Result, c plan.Config, where string) string {
	var out strings.Builder
	printLeftOut(&out, r)
	printPlan(&out, r, where)
	if r.Sooner > 0 {
		fmt.Fprintf(&out, "expect as good a student %.1f times as soon as on one machine\n", r.Sooner)
	}
	var found []string
	for _, fault := range r.Faults {
		gist, _, _ := strings.Cut(fault, ": ") // without its example
		found = append(found, gist)
	}
	if found != nil {
		fmt.Fprintf(&out, "%s; to see them:\n  %s\n", strings.Join(found, "; "), findingsCommand(r, c))
	}
	return out.String()
}

// briefSummary is the result with one interval, what the user must know about it, and the next command. log names the file with the rest, if there is one.
func briefSummary(s *evaluate.Summary, log string) string {
	if s.Student == "" { // it was stopped, and the error says how to go on
		return ""
	}
	details := ""
	if log != "" {
		details = "Details: " + log + "\n"
	}
	v := s.Verdict
	switch {
	case v == nil && (s.Neighbours != nil || s.Fidelity != nil):
		return "\n" + extractorResult(s) + details + extractorUse(s)
	case v == nil && s.Score != nil:
		return scoreSummary(s) + details
	case v == nil:
		return "\n" + details + "The student is in " + s.Student + "\n"
	}

	text, last := "\n"+briefScores(s)+s.Sites.Text()+s.Fidelity.Text(), operatingPoints(s)+s.Comparison.Text()
	if s.Points == nil { // Otherwise the caveats come first, since they are about the answers without the recalls.
		text, last = text+last, ""
	}
	if text += choiceText(s); s.ChosenSize > 0 {
		text += "The student's input has " + chosenInput(s) + ".\n"
	}
	caveats := v.Caveats
	if v.State == wire.StateFailed {
		caveats = v.Brief
	}
	for _, line := range caveats {
		text += line + "\n"
	}
	text += last
	if len(v.Next) > 0 && (v.State == wire.StateFailed || v.State == wire.StateUnknown) && !strings.Contains(v.Next[0], wire.ViewsCommand) {
		text += v.Next[0] + "\n"
	}
	if v.Mistakes != "" && !strings.Contains(text, filepath.Base(v.Mistakes)) {
		details = "Its worst mistakes: " + v.Mistakes + "\n" + details
	}
	if v.State == wire.StateFailed {
		return text + details
	}
	return text + details + useIt(delivered(s))
}

func chosenInput(s *evaluate.Summary) string {
	return fmt.Sprintf("%d x %[1]d pixels, since more would hardly change an answer", s.ChosenSize)
}

// delivered is the folder of the model that a run has chosen, or else that of its student.
func delivered(s *evaluate.Summary) string {
	if s.Choice != nil && s.Choice.Folder != "" {
		return s.Choice.Folder
	}
	return s.Student
}

// operatingPoints is the paragraph about the recalls that the run's model has, if any.
func operatingPoints(s *evaluate.Summary) string {
	if s.Points == nil {
		return ""
	}
	var text strings.Builder
	text.WriteString("\nThose figures are without --min-recall. The model answers with it:\n")
	for _, p := range s.Points {
		text.WriteString("  " + p.Text() + "\n")
	}
	return text.String()
}

// choiceText is the paragraph about the models to choose from, if the run has one.
func choiceText(s *evaluate.Summary) string {
	if s.Choice == nil {
		return ""
	}
	return "\n" + s.Choice.Text(system.Quote(s.Folder)) + "\n"
}

// briefScores has a line for the teacher, if there was one, and one for the student.
func briefScores(s *evaluate.Summary) (text string) {
	var costs wire.Costs
	if s.Costs != nil {
		costs = *s.Costs
	}
	if !tasks.Traits(s.Task).ByClass {
		return strings.TrimSuffix(scoresSideBySide(s), "\n") + scoreMargin(s.Score, fromHome(s)) + "\n"
	}
	var c wire.Classifier
	if s.Classifier != nil {
		c = *s.Classifier.Leading()
	}
	line := func(accuracy *float64, cost *wire.Cost) string {
		if accuracy == nil {
			return "not measured" + costText(cost)
		}
		return fmt.Sprintf("%5.1f%% %s", 100**accuracy, scoreName(c)) + costText(cost)
	}
	if c.Teacher != nil || costs.Teacher != nil {
		text = "teacher  " + line(c.Teacher, costs.Teacher) + ownScore(c) + "\n"
	}
	text += "student  " + line(c.Accuracy, costs.Student) + "\n"

	var parts []string
	if c.Accuracy != nil {
		parts = append(parts, "on "+count(c.Images, "held-out image")+inGroups(c.Groups)+fromHome(s))
		if c.MeasuredStep > 0 {
			parts[0] += ", before it learned them too"
		}
	}
	if b := c.SideMean(); b != nil {
		parts = append(parts, fmt.Sprintf("%.0f%% as a mean over classes", 100**b.Mean))
	}
	if c.AUC != nil {
		parts = append(parts, fmt.Sprintf("AUC %.3f", *c.AUC))
	}
	if c.Range != nil {
		parts = append(parts, c.Range.Text())
	} else if c.Accuracy != nil {
		parts = append(parts, fmt.Sprintf("± %.0f points", math.Ceil(100*c.Margin)))
	}
	if parts == nil {
		return text
	}
	return text + "         " + strings.Join(parts, "; ") + "\n"
}

// scoreMargin is the line below a score, which may be nil. origin follows the number of its images.
func scoreMargin(s *task.Score, origin string) string {
	if s == nil || s.Images < 2 {
		return ""
	}
	return "\n         on " + count(s.Images, "held-out image") + inGroups(s.Groups) + origin + "; ± " + s.MarginText()
}

// inGroups follows the number of some images that are in so many groups or series; 0: each is on its own.
func inGroups(groups int) string {
	if groups == 0 {
		return ""
	}
	return " in " + count(groups, "group")
}

// fromHome says where the images of the main figures are from, if the job has sites too.
func fromHome(s *evaluate.Summary) string {
	if s.Sites == nil {
		return ""
	}
	return " from home"
}
