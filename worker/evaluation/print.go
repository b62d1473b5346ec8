package evaluation

import (
	"fmt"
	"io"
	"strings"

	"pupil/internal/evaluate"
	"pupil/internal/job/wire"
	"pupil/worker/evaluation/report"
)

// Print writes a report for people.
func Print(w io.Writer, r *evaluate.Report) {
	if r.Score != nil && r.Verdict == nil {
		fmt.Fprintln(w, r.Score.Text)
	}
	if r.Sites != nil && r.Verdict == nil {
		fmt.Fprint(w, r.Sites.Text())
	}
	if r.Score != nil && r.TeacherScore != nil {
		fmt.Fprintf(w, "student: %s; teacher: %s\n", r.Score.Figure, r.TeacherScore.Figure)
	}
	if r.Classifier.MeanLeads() {
		fmt.Fprintf(w, "%-34s  %s\n", "mean recall on new images", r.Classifier.Leading().Text())
	}
	if text := r.Classifier.Text(); text != "" {
		fmt.Fprintf(w, "%-34s  %s\n", "accuracy on new images", text)
	}
	if c := r.Classifier; c != nil && c.AUC != nil {
		fmt.Fprintf(w, "%-34s  %.3f\n", "AUC on new images", *c.AUC)
	}
	if r.Classifier == nil || r.Classifier.Source != wire.OwnClassifier {
		printFeatures(w, r)
	}
	if r.Neighbours != nil {
		fmt.Fprintln(w, r.Neighbours.Text())
	}
	fmt.Fprint(w, r.Fidelity.Text(), r.People.Text())
	if v := r.Verdict; v != nil {
		fmt.Fprint(w, "\n", v.Text())
	}
	if lines := report.Operating(r); lines != nil {
		fmt.Fprintf(w, "\n%s\n", strings.Join(lines, "\n"))
	}
	fmt.Fprint(w, r.Comparison.Text())
}

// printFeatures writes how well the networks' features separate the classes.
func printFeatures(w io.Writer, r *evaluate.Report) {
	for _, m := range []struct {
		name  string
		value *float64
	}{
		{"k-NN accuracy, teacher", r.KNN.Teacher},
		{"k-NN accuracy, untrained student", r.KNN.Untrained},
		{"k-NN accuracy, trained student", r.KNN.Student},
		{"linear probe, teacher", r.Probe.Teacher},
		{"linear probe, untrained student", r.Probe.Untrained},
		{"linear probe, trained student", r.Probe.Student},
		{"accuracy of the student's logits", r.Accuracy},
	} {
		if m.value != nil {
			fmt.Fprintf(w, "%-34s %5.1f%%\n", m.name, 100**m.value)
		}
	}
}
