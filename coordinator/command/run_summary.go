package command

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"pupil/internal/base/front"
	"pupil/internal/base/system"
	"pupil/internal/evaluate"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/task/tasks"
)

// printSummary ends a run: what was trained, what to do with it, and last the teacher and the student side by side. The job is that of a file with
// overrides; "": its images are not on this machine.
func printSummary(w io.Writer, s *evaluate.Summary, file string, set []string) error {
	var rows strings.Builder
	t := newTable(&rows)
	row := func(name string, value any) { t.row(name, value) }
	row("steps", fmt.Sprintf("%d of %d", s.Steps, s.TotalSteps))
	if s.PlannedSteps > 0 {
		row("ended early", fmt.Sprintf("the validation scores stopped improving; %d steps were planned", s.PlannedSteps))
	}
	if s.ChosenSize > 0 {
		row("input", chosenInput(s))
	}
	if s.ImagesPerSecond > 0 { // the speed and the loss of a cluster's run are unknown if it was not evaluated
		row("images/s", fmt.Sprintf("%.0f", s.ImagesPerSecond))
	}
	if s.Communication != nil {
		row("communication hidden", fmt.Sprintf("%.0f%%", 100*s.Communication.Hidden))
	}
	if s.ImagesPerSecond > 0 || s.Loss != 0 {
		row("loss", fmt.Sprintf("%.4f", s.Loss))
	}
	if s.MutualInformation >= 0.0005 { // else it would be 0.000
		row("mutual information", fmt.Sprintf("%.3f nat", s.MutualInformation))
	}
	if s.SkippedImages > 0 {
		row("broken images that were replaced", s.SkippedImages)
	}
	row("SHA-256 of the weights", s.WeightsSHA256)
	row("run folder", s.Folder)
	if s.Student != "" {
		row("student", s.Student)
	}
	t.Flush()
	text := rows.String()
	if s.Verdict != nil {
		if advice := (&wire.Verdict{Findings: s.Verdict.Brief, Next: s.Verdict.Next}).Text(); advice != "" {
			text += "\n" + strings.ReplaceAll(strings.TrimLeft(advice, "\n"), wire.ViewsCommand, jobCommand("views", cmp.Or(file, "JOB.yaml"), set))
		}
		if s.Student != "" && s.Verdict.State != wire.StateFailed {
			text += "\n" + useIt(delivered(s))
			if !strings.Contains(s.Folder, "://") {
				text += "Add images or classes:\n  " + front.Called(front.Coordinator) + " update " + system.Quote(s.Folder) + " IMAGES\n"
			}
			if file != "" && s.PlannedSteps == 0 && s.Classifier != nil && worthContinuing(s.Verdict) {
				start := s.Student
				if s.Classifier.MeasuredStep > 0 { // which the held-out images can still measure
					start = strings.TrimSuffix(start, wire.StudentFolder) + refit.Folder
				}
				text += "Train it further:\n  " + jobCommand("run", file, append(slices.Clone(set), "student.init="+start)) + "\n"
			}
		}
		if file != "" && s.Classifier.Text() != "" {
			text += "See more metrics:\n  " + front.Called(front.Worker) + " eval " + system.Quote(s.Folder) + "\n"
		}
		if s.Neighbours != nil {
			text += "\n" + s.Neighbours.Text()
		}
		text += "\n" + sideBySide(s) + operatingPoints(s) + s.Sites.Text() + s.Fidelity.Text() + s.Comparison.Text() + strings.TrimSuffix(choiceText(s), "\n")
	} else if s.Neighbours != nil || s.Fidelity != nil {
		text += extractorSummary(s)
	} else if s.Score != nil {
		text += scoreSummary(s)
	}
	_, err := io.WriteString(w, text)
	return err
}

// extractorSummary ends the run of a student whose images have no classes.
func extractorSummary(s *evaluate.Summary) string {
	return "\n" + extractorUse(s) + "\n" + extractorResult(s)
}

func extractorUse(s *evaluate.Summary) string {
	if s.Fidelity != nil && !s.Faces {
		return "Use it in the teacher's place:\n  " + front.Called(front.Worker) + " export " + system.Quote(s.Student) + " --out smaller.onnx\n"
	}
	if s.Faces {
		return fmt.Sprintf("Use it:\n  pupil enroll %s PEOPLE --gallery people.gallery\n  pupil identify %[1]s PHOTO --gallery people.gallery\n", system.Quote(s.Student))
	}
	return "Use it:\n  pupil extract " + system.Quote(s.Student) + " IMAGES --normalize --out features.npy\n"
}

func extractorResult(s *evaluate.Summary) (text string) {
	if c := s.Costs; c != nil {
		if c.Teacher != nil { // else it is a file of features
			text += "teacher" + costText(c.Teacher) + "\n"
		}
		text += "student" + costText(c.Student) + "\n"
	}
	if text += s.Fidelity.Text(); s.Neighbours != nil {
		text += s.Neighbours.Text() + "\n"
	}
	if s.People != nil {
		text += "\n" + s.People.Text()
	}
	return text
}

// sideBySide has a line for the teacher, if that was measured, and one for the student.
func sideBySide(s *evaluate.Summary) (text string) {
	if !tasks.Traits(s.Task).ByClass {
		return scoresSideBySide(s)
	}
	var c wire.Classifier
	var costs wire.Costs // the summaries of older runs have none
	if s.Classifier != nil {
		c = *s.Classifier.Leading()
	}
	if s.Costs != nil {
		costs = *s.Costs
	}
	images := "new"
	if c.Range != nil && c.Range.InSeries {
		images = "held-out"
	}
	images = scoreName(c) + " on " + images
	if c.Teacher != nil || costs.Teacher != nil {
		text = "teacher  " + summaryLine(c.Teacher, images, costs.Teacher) + ownScore(c) + "\n"
	}
	text += "student  " + summaryLine(c.Accuracy, images, costs.Student)
	if _, margin, known := strings.Cut(c.Text(), " "); known {
		text += fmt.Sprintf("  (%s, on %s)", margin, count(c.Images, "image")+fromHome(s))
	}
	if b := c.SideMean(); b != nil {
		text += fmt.Sprintf("  %.0f%% ± %.0f as a mean over classes", 100**b.Mean, math.Ceil(100*b.Margin))
	}
	if c.AUC != nil {
		text += fmt.Sprintf("  AUC %.3f", *c.AUC)
	}
	if c.Range != nil {
		text += "  " + c.Range.Text()
	}
	return text + "\n"
}

// scoreName follows the leading figure of a classifier.
func scoreName(c wire.Classifier) string {
	if c.MeanLeads() {
		return "mean recall"
	}
	return "right"
}

// ownScore ends the line of a teacher that has the classes, but has taught through a fitted head.
func ownScore(c wire.Classifier) string {
	if c.TeacherOwn == nil {
		return ""
	}
	return fmt.Sprintf("  (with a new last layer; %.1f%% with its own)", 100**c.TeacherOwn)
}

func summaryLine(accuracy *float64, images string, cost *wire.Cost) string {
	text := "accuracy not known"
	if accuracy != nil {
		text = fmt.Sprintf("%5.1f%% %s images", 100**accuracy, images)
	}
	return text + costText(cost)
}

func costText(cost *wire.Cost) string {
	if cost == nil {
		return ""
	}
	if cost.Flash > 0 { // the time of the interpreter here says nothing about a chip
		return fmt.Sprintf("  in integers, with %d kB of flash and %d kB of RAM for the reference kernels", (cost.Flash+999)/1000, (cost.RAM+999)/1000)
	}
	text := fmt.Sprintf("  %s MB  %s ms per image", figure(cost.Megabytes), figure(cost.Milliseconds))
	if cost.Int8 {
		text += " in int8"
	}
	return text
}

// figure formats a cost in five columns, with enough decimals to compare tiny networks.
func figure(cost float64) string {
	if cost < 1 {
		return fmt.Sprintf("%5.3f", cost)
	}
	return fmt.Sprintf("%5.1f", cost)
}

// worthContinuing says whether more training could help: not where the student needs more images, or may not see what matters.
func worthContinuing(v *wire.Verdict) bool {
	needsImages := slices.ContainsFunc(v.Actions, func(a wire.Action) bool { return a.Action == wire.ActionPictures })
	return !needsImages && !slices.ContainsFunc(v.Next, func(text string) bool { return strings.Contains(text, wire.ViewsCommand) })
}

// jobCommand is a command of the coordinator for a job file with overrides.
func jobCommand(name, file string, set []string) string {
	words := []string{front.Called(front.Coordinator), name, system.Quote(file)}
	for _, o := range set {
		words = append(words, "--set", system.Quote(o))
	}
	return strings.Join(words, " ")
}

// useIt says how a model predicts.
func useIt(model string) string {
	return "Use it:\n  " + front.Called(front.Worker) + " predict " + system.Quote(model) + " IMAGES\n"
}
