package command

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"pupil/coordinator/plan"
	"pupil/coordinator/run/project"
	"pupil/internal/base/front"
	"pupil/internal/data/splitname"
	"pupil/internal/evaluate"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
)

// goingFurther returns the command that goes on from a finished student whose run was cut short or whose teacher is well ahead, or else "". flags are the
// job's choices.
func goingFurther(s *evaluate.Summary, c plan.Config, flags []string) string {
	const ahead, longer = 0.04, 4
	if s.CutFrom > 0 && s.Student != "" {
		return fmt.Sprintf("The machine slowed down, so the run was cut from %d steps to %d. To finish it when the machine is free:\n  %s update %s %s --minutes %g\n",
			s.CutFrom, s.TotalSteps, front.Called(front.Coordinator), shellWord(s.Folder), shellWord(filepath.Join(s.Folder, project.JobFolder, splitname.Train)), math.Ceil(c.Minutes))
	}
	scores := s.Classifier.Leading()
	plain := c.Update == nil && c.Shrink == 0 && !c.Integer && c.Flash == 0 && c.RAM == 0 && c.Start != plan.None && !strings.Contains(c.Folder, "://")
	if !plain || s.Student == "" || scores == nil || scores.Teacher == nil || scores.Accuracy == nil || *scores.Teacher < *scores.Accuracy+ahead {
		return ""
	}
	start := s.Student
	if s.Sites != nil && scores.MeasuredStep > 0 { // train goes back to that student by itself only if all held-out images are from home
		start = strings.TrimSuffix(start, wire.StudentFolder) + refit.Folder
	}
	words := []string{
		front.Called(front.Coordinator), "train", shellWord(c.Pictures), shellWord(filepath.Clean(c.Folder) + "-longer"),
		"--start-from", shellWord(start), fmt.Sprint("--minutes ", math.Ceil(longer*c.Minutes)),
	}
	for _, flag := range project.ImageFlags(c) {
		words = append(words, flag[0], shellWord(flag[1]))
	}
	words = append(words, slices.DeleteFunc(slices.Clone(flags), func(flag string) bool {
		return strings.HasPrefix(flag, "--minutes=") || strings.HasPrefix(flag, "--start-from=") || strings.HasPrefix(flag, "--matters=") // the student knows that, and what its images showed
	})...)
	cluster := " (add --for-cluster to use more machines)"
	if slices.Contains(flags, "--for-cluster=true") {
		cluster = ""
	}
	doubt := ""
	if s.Verdict != nil && s.Verdict.Compared["teacher"] == "alike" {
		doubt = ", which may be chance"
	}
	return fmt.Sprintf("The teacher is %.0f points ahead%s. To continue from this student and the teacher's stored features%s:\n  %s\n",
		100*(*scores.Teacher-*scores.Accuracy), doubt, cluster, strings.Join(words, " "))
}
