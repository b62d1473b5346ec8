package verdict

import (
	"slices"

	"pupil/coordinator/wire"
	"pupil/internal/task"
	"pupil/internal/task/tasks"
)

// Maps are what the verdict on a student for masks or boxes is made of.
type Maps struct {
	Task         string
	Student      *task.Score      // nil: not measured
	Agreement    *task.Score      // in its place: against the teacher's answers for held-out images
	Calibration  task.Calibration // nil: the default
	ByCount      bool             // it is that of a task.Counter
	Held         int              // annotated images that the student has not learned from
	Known        int              // held-out images that are training images, too
	Leaked       int              // see dataset.Review
	MeasuredStep int              // see wire.Classifier
	Sheet        string           // where it lies; "": there is none
	Mistakes     string           // likewise, the sheet of the worst ones
}

// OfMaps judges such a student.
func OfMaps(f Maps) *wire.Verdict {
	const measure = "To measure it, annotate 10 or more new images, chosen at random, and run worker predict on their folder."
	v := &wire.Verdict{State: wire.StateUnknown, Compared: map[string]string{}, Next: []string{}, KnownImages: f.Known}
	switch {
	case f.Student != nil:
		v.Caveats = append(f.judge(v), leaks(f.Leaked, f.Student.Images, "score")...)
		v.Findings = append(sentences(append([]string{"the student's " + f.Student.Text}, f.Student.Notes...)), v.Caveats...)
	case f.Agreement != nil:
		v.Caveats = []string{"That is not its accuracy: no annotated image was held out, and the student shares its teacher's mistakes."}
		v.Findings = append(sentences(append([]string{"the student's agreement with its teacher is " + f.Agreement.Text}, f.Agreement.Notes...)), v.Caveats...)
		v.Next = []string{measure}
	case f.Held > 0:
		v.Findings, v.Next = []string{"The student was not measured: the held-out images show nothing of its classes."}, []string{measure}
	default:
		v.Findings, v.Next = []string{"The student was not measured: no annotated image was held out from training."}, []string{measure}
	}
	v.Findings = slices.Concat(v.Findings, f.threshold(), f.sheet(), worst(f.Mistakes, v), left(Figures{Known: f.Known}),
		refitted(Figures{Classifier: wire.Classifier{MeasuredStep: f.MeasuredStep}}))
	v.Brief, v.Caveats = v.Findings, append(v.Caveats, left(Figures{Known: f.Known})...)
	return v
}

// judge sets the verdict's state, and returns what stands out.
func (f Maps) judge(v *wire.Verdict) (findings []string) {
	const few, weak = 10, 0.5
	s := f.Student
	more := "Annotate more images. It is quickest to correct predictions, which worker predict saves with " + f.traits().SavedBy + "."
	v.State, v.Compared["guessing"] = wire.StateSettled, better
	switch {
	case s.Value < s.Guessing-s.Margin:
		v.State, v.Compared["guessing"] = wire.StateFailed, worse
		v.Next = append(v.Next, "Check that the labels belong to these images, with coordinator check.")
		return []string{"That is worse than guessing: do not use this student."}
	case s.Value <= s.Guessing+s.Margin:
		v.State, v.Compared["guessing"] = wire.StateUnknown, alike
		v.Next = append(v.Next, "Train for more --minutes, or annotate more images.")
		return []string{"The held-out images do not show that the student beats guessing."}
	case s.Value < weak:
		v.Next, findings = append(v.Next, more), []string{"It beats guessing, but still makes many mistakes."}
	}
	if s.Images < few {
		findings = append(findings, "So few images give only a rough figure.")
	}
	return findings
}

// traits are those of the task, or none if it is unknown.
func (f Maps) traits() task.Traits {
	if t, err := tasks.Find(f.Task); err == nil {
		return t.Traits()
	}
	return task.Traits{}
}

func (f Maps) threshold() []string {
	if describe := f.traits().Calibrated; describe != nil {
		return []string{describe(f.Calibration, f.ByCount)}
	}
	return nil
}

func (f Maps) sheet() []string {
	switch {
	case f.Sheet == "":
		return nil
	case f.Held > 0:
		return []string{f.Sheet + " shows held-out images with their labels and its predictions."}
	}
	return []string{f.Sheet + " shows its predictions for some of the training images."}
}
