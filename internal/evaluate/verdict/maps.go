package verdict

import (
	"fmt"
	"slices"

	"pupil/internal/job/wire"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// Maps are what the verdict on a student for masks or boxes is made of.
type Maps struct {
	Task         string
	Student      *task.Score      // nil: not measured
	Agreement    *task.Score      // in its place: against the teacher's answers for held-out images
	Start        *task.Score      // of the network that it started from, on the same images; nil: not measured
	Lost         float64          // see nn.Provenance
	Calibration  task.Calibration // nil: the default
	ByCount      bool             // it is that of a task.Counter
	Validated    bool             // the calibration was left to a validation set
	Classes      []string
	Held         int    // annotated images that the student has not learned from
	Known        int    // held-out images that are training images, too
	Leaked       int    // see dataset.Review
	MeasuredStep int    // see wire.Classifier
	Sheet        string // where it lies; "": there is none
	Mistakes     string // likewise, the sheet of the worst ones
}

// OfMaps judges a student for masks or boxes.
func OfMaps(f Maps) *wire.Verdict { return build(nil, f.Known, f.Mistakes, f.judge) }

func (f Maps) judge(v *wire.Verdict) (d draft) {
	const measure = "To measure it, annotate 10 or more new images, chosen at random, and run pupil predict on their folder."
	switch {
	case f.Student != nil:
		d.caveats = append(f.compare(v), leaks(f.Leaked, f.Student.Images, "score")...)
		d.findings = append(sentences("the student's ", f.Student), d.caveats...)
	case f.Agreement != nil:
		d.caveats = []string{"That is not its accuracy: no annotated image was held out, and the student shares its teacher's mistakes."}
		d.findings = append(sentences("the student's agreement with its teacher is ", f.Agreement), d.caveats...)
		v.Next = []string{measure}
	case f.Held > 0:
		d.findings, v.Next = []string{"The student was not measured: the held-out images show nothing of its classes."}, []string{measure}
	default:
		d.findings, v.Next = []string{"The student was not measured: no annotated image was held out from training."}, []string{measure}
	}
	start, harmed := f.start(v)
	if harmed {
		d.caveats = append(d.caveats, start...)
	}
	d.findings = slices.Concat(d.findings, start, f.threshold(), f.sheet(), shows(f.Mistakes, "its worst mistakes"))
	d.closing = refitted(f.MeasuredStep, false)
	return d
}

// compare sets the verdict's state, and returns what stands out.
func (f Maps) compare(v *wire.Verdict) (findings []string) {
	const few, weak = 10, 0.5
	s := f.Student
	more := "Annotate more images. It is quickest to correct predictions, which pupil predict saves with " + f.traits().SavedBy + "."
	if findings = judgeGuessing(v, rank(s.Value, s.Guessing, s.Margin), "Train for more --minutes, or annotate more images."); findings != nil {
		return findings
	}
	if s.Value < weak {
		v.Next, findings = append(v.Next, more), []string{"It beats guessing, but still makes many mistakes."}
	}
	if s.Images < few {
		findings = append(findings, "So few images give only a rough figure.")
	}
	return findings
}

// start sets the student beside the network that it started from, and reports whether training has done harm.
func (f Maps) start(v *wire.Verdict) (findings []string, harmed bool) {
	const advice = "To beat that start, annotate images on which it fails, and train on those too."
	switch {
	case f.Lost > 0:
		v.Next = append(v.Next, advice)
		return []string{fmt.Sprintf("Training lowered the score by %.1f points, so the student is the network that it started from, with only your classes.", 100*f.Lost)}, true
	case f.Start == nil || f.Student == nil:
		return nil, false
	case f.Start.Value > f.Student.Value:
		v.Next = append(v.Next, advice)
		return []string{"The network that it started from is better on these images, with " + f.Start.Figure + "."}, true
	}
	return []string{"Before training it had " + f.Start.Figure + "."}, false
}

// traits are those of the task, or none if it is unknown.
func (f Maps) traits() task.Traits {
	if t, err := tasks.Find(f.Task); err == nil {
		return t.Traits()
	}
	return task.Traits{}
}

func (f Maps) threshold() []string {
	describe, images := f.traits().Calibrated, "held-out images"
	switch {
	case describe == nil:
		return nil
	case f.ByCount:
		images = ""
	case f.Validated:
		images = "validation images"
	}
	return []string{describe(f.Classes, f.Calibration, images)}
}

func (f Maps) sheet() []string {
	if f.Held > 0 {
		return shows(f.Sheet, "held-out images with their labels and its predictions")
	}
	return shows(f.Sheet, "its predictions for some of the training images")
}
