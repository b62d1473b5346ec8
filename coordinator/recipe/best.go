package recipe

import "pupil/coordinator/job"

// Best is the model that a run leaves beside its student, and the limits on it.
type Best struct {
	Model                   string  // as in evaluate.best; "": none
	Milliseconds, Megabytes float64 // 0: any number
}

// Admits reports whether the model may have a teacher of so many megabytes.
func (b Best) Admits(megabytes float64) bool {
	return b.Model != "" && b.Model != job.BestStudent && (b.Megabytes == 0 || megabytes <= b.Megabytes)
}

// Kept is the teacher's features of the images that a cascade has kept, which a job need not compute.
type Kept struct {
	job.Kept
	Images int
}

// mostlyUnsure reports whether most unlabelled images are those that a cascade's student was unsure of. They are no fair sample of the classes, so a head
// that has labels does better without them: 100% against 97% on the flowers' held-out images.
func (w Requirements) mostlyUnsure() bool {
	labelled := w.Pictures.labelled()
	return labelled > 0 && 2*w.Kept.Images > w.Pictures.Train-labelled
}

func (b Best) write(f *file) {
	if b.Model == "" {
		return
	}
	f.set("evaluate.best", b.Model, "leave the student, the teacher or a cascade of the two in the folder best")
	if b.Milliseconds > 0 {
		f.set("evaluate.max_ms", b.Milliseconds, "its mean time for an image, at most")
	}
	if b.Megabytes > 0 {
		f.set("evaluate.max_mb", b.Megabytes, "its size, at most")
	}
}
