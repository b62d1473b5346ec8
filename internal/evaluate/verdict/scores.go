package verdict

import (
	"math"
	"slices"

	"pupil/internal/job/wire"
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

// OfScores judges a student for tags or a number.
func OfScores(f Scores) *wire.Verdict { return build(nil, f.Known, f.Mistakes, f.judge) }

func (f Scores) judge(v *wire.Verdict) (d draft) {
	const measure = "To measure the student, label 50 or more new images, chosen at random, and run pupil predict on their folder."
	switch s := f.Student; {
	case s != nil:
		d.findings = sentences("the student's ", s)
		d.findings = slices.Concat(d.findings, f.compare(v), leaks(f.Leaked, s.Images, "score"))
		if v.State != wire.StateFailed { // After a failure, all findings matter.
			d.caveats = leaks(f.Leaked, s.Images, "score")
		}
	case f.Teacher != nil && f.CrossValidated:
		d.findings = sentences("no labels were held out. By cross-validation, the teacher's ", f.Teacher)
		d.findings = append(d.findings, "The student was calibrated on these results, and may do better or worse.")
		v.Next = append(v.Next, measure)
	default:
		d.findings = []string{"Without enough labelled images to hold out, the student is neither measured nor calibrated."}
		v.Next = append(v.Next, measure)
	}
	d.findings = slices.Concat(d.findings, shows(f.Plot, "predicted against true values"), shows(f.Mistakes, "its worst mistakes"))
	d.closing = refitted(f.MeasuredStep, false)
	return d
}

// compare sets the verdict's state, and returns what stands out.
func (f Scores) compare(v *wire.Verdict) []string {
	const moreLabels = "Label more images; pupil check --next lists the most useful ones."
	s := f.Student
	against := func(value, margin float64) string {
		return rank(math.Abs(value-s.Perfect)-math.Abs(s.Value-s.Perfect), 0, margin)
	}
	if t := f.Teacher; t != nil {
		v.Compared["teacher"] = against(t.Value, math.Hypot(s.Margin, t.Margin))
	}
	if findings := judgeGuessing(v, against(s.Guessing, s.Margin), moreLabels); findings != nil {
		return findings
	}
	if v.Compared["teacher"] == worse {
		v.State, v.Next = wire.StateLearning, append(v.Next, "Train for more --minutes.")
		return []string{"It has not caught up with its teacher yet."}
	}
	return nil
}
