package verdict

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/coordinator/wire"
	"pupil/internal/task"
)

// Scores are what the verdict on a student for tags or a number is made of.
type Scores struct {
	Student, Teacher *task.Score // nil: not measured
	CrossValidated   bool        // no labelled image is held out, so the teacher's score is of the training images
	Known            int         // held-out images that are training images, too
	Leaked           int         // see dataset.Review
	MeasuredStep     int         // see wire.Classifier
	Plot             string      // where it lies; "": there is none
	Mistakes         string      // likewise, the sheet of the worst ones
}

// OfScores judges such a student.
func OfScores(f Scores) *wire.Verdict {
	const measure = "To measure the student, label 50 or more new images, chosen at random, and run worker predict on their folder."
	v := &wire.Verdict{State: wire.StateUnknown, Compared: map[string]string{}, Next: []string{}, KnownImages: f.Known}
	switch s := f.Student; {
	case s != nil:
		v.Findings = sentences(append([]string{"the student's " + s.Text}, s.Notes...))
		v.Findings = slices.Concat(v.Findings, f.compare(v), leaks(f.Leaked, s.Images, "score"))
		if v.State != wire.StateFailed { // else all findings matter
			v.Caveats = leaks(f.Leaked, s.Images, "score")
		}
	case f.Teacher != nil && f.CrossValidated:
		v.Findings = sentences(append([]string{"no labels were held out. By cross-validation, the teacher's " + f.Teacher.Text}, f.Teacher.Notes...))
		v.Findings = append(v.Findings, "The student was calibrated on these results, and may do better or worse.")
		v.Next = append(v.Next, measure)
	default:
		v.Findings = []string{"Without enough labelled images to hold out, the student is neither measured nor calibrated."}
		v.Next = append(v.Next, measure)
	}
	if f.Plot != "" {
		v.Findings = append(v.Findings, f.Plot+" shows predicted against true values.")
	}
	v.Findings = slices.Concat(v.Findings, worst(f.Mistakes, v), left(Figures{Known: f.Known}), refitted(Figures{Classifier: wire.Classifier{MeasuredStep: f.MeasuredStep}}))
	v.Brief, v.Caveats = v.Findings, append(v.Caveats, left(Figures{Known: f.Known})...)
	return v
}

// worst points to the sheet of mistakes, if there is one.
func worst(sheet string, v *wire.Verdict) []string {
	if v.Mistakes = sheet; sheet == "" {
		return nil
	}
	return []string{sheet + " shows its worst mistakes."}
}

// compare sets the verdict's state, and returns what stands out.
func (f Scores) compare(v *wire.Verdict) []string {
	const moreLabels = "Label more images; coordinator check --next lists the most useful ones."
	s := f.Student
	against := func(value, margin float64) string {
		switch gain := math.Abs(value-s.Perfect) - math.Abs(s.Value-s.Perfect); {
		case gain > margin:
			return better
		case gain < -margin:
			return worse
		}
		return alike
	}
	v.State, v.Compared["guessing"] = wire.StateSettled, against(s.Guessing, s.Margin)
	if t := f.Teacher; t != nil {
		v.Compared["teacher"] = against(t.Value, math.Hypot(s.Margin, t.Margin))
	}
	switch {
	case v.Compared["guessing"] == worse:
		v.State, v.Next = wire.StateFailed, append(v.Next, "Check that the labels belong to these images, with coordinator check.")
		return []string{"That is worse than guessing: do not use this student."}
	case v.Compared["guessing"] == alike:
		v.State, v.Next = wire.StateUnknown, append(v.Next, moreLabels)
		return []string{"The held-out images do not show that the student beats guessing."}
	case v.Compared["teacher"] == worse:
		v.State, v.Next = wire.StateLearning, append(v.Next, "Train for more --minutes.")
		return []string{"It has not caught up with its teacher yet."}
	}
	return nil
}

// sentences capitalises lines that begin in ASCII, and ends them with a full stop.
func sentences(lines []string) []string {
	for i, line := range lines {
		lines[i] = fmt.Sprintf("%s%s.", strings.ToUpper(line[:1]), line[1:])
	}
	return lines
}
