package check

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/learn/review"
)

// Subject says what was checked.
func (r *Result) Subject() string {
	text := plural.Count(r.Pictures, "image")
	labelled := len(r.Classes) > 0 || r.traits().Noun == "" && r.Unlabelled < r.Pictures
	switch {
	case labelled:
		text += " " + r.traits().Describe(r.Classes)
	case r.Unlabelled < r.Pictures:
		text += " with empty labels"
	default:
		text += " without labels"
	}
	if labelled && r.Unlabelled > 0 {
		text += fmt.Sprintf(", %d without a label", r.Unlabelled)
	}
	if r.Model == "" {
		return text + ", compared by pixels only"
	}
	return text + ", checked with " + plain.Text(r.Model)
}

// Highlights has a line for each kind of trouble, with its strongest example. It is safe for terminals.
func (r *Result) Highlights() (lines []string) { return r.highlights(true) }

// Faults is Highlights without the series and the leaks, which a job's plan explains itself.
func (r *Result) Faults() []string { return r.highlights(false) }

func (r *Result) highlights(scenes bool) (lines []string) {
	add := func(format string, args ...any) {
		lines = append(lines, plain.Short(plain.Text(fmt.Sprintf(format, args...))))
	}
	for _, problem := range r.Problems {
		add("%s", problem)
	}
	const most = 3 // pairs of classes that are named
	for _, same := range r.SameClasses[:min(most, len(r.SameClasses))] {
		add("%s and %s look like one class under two names", same.Classes[0], same.Classes[1])
	}
	if more := len(r.SameClasses) - most; more > 0 {
		add("so do %s of classes", plural.Count(more, "more pair"))
	}
	if found := r.Of(review.Label); len(found) > 0 && r.sought {
		add("%s may lack an object: %s (%s)%s", plural.Count(len(found), "label"), found[0].Files[0], found[0].Reason, etc(found))
	} else if len(found) > 0 && !r.traits().ByClass {
		f := found[0]
		add("%s may be wrong: %s is labelled %q but looks like %q%s", plural.Count(len(found), "label"), f.Files[0], f.Label, f.Suggested, etc(found))
	} else if len(found) > 0 {
		add("%s may be wrong: %s looks like %s%s", plural.Count(len(found), "label"), found[0].Files[0], found[0].Suggested, etc(found))
	}
	if found := r.Of(review.Duplicate); len(found) > 0 {
		conflicts := ""
		if n := len(slices.DeleteFunc(slices.Clone(found), func(f Finding) bool { return !f.Conflict })); n > 0 {
			conflicts = fmt.Sprintf(", %d with different labels", n)
		}
		add("%s duplicates%s: %s%s", plural.Count(len(found), "image")+plural.Word(len(found), " has", " have"), conflicts, strings.Join(found[0].Files[:2], " = "), etc(found))
	}
	if found := r.Of(review.Series); scenes && len(found) > 0 {
		add("%d images are in %d series of the same scene or object", files(found), len(found))
	}
	if scenes && r.Leaked > 0 {
		add("%s a duplicate or the same scene in train; scores leave out duplicates, but a shared scene inflates them", plural.Count(r.Leaked, "test image")+plural.Word(r.Leaked, " has", " have"))
	}
	if found := r.Of(review.Outlier); len(found) > 0 {
		add("%s: %s%s", plural.Count(len(found), "outlier"), found[0].Files[0], etc(found))
	}
	if found := r.Of(review.Quality); len(found) > 0 {
		add("%s of poor quality: %s (%s)%s", plural.Count(len(found), "image"), found[0].Files[0], found[0].Reason, etc(found))
	}
	return lines
}

// AccuracyText says how well the labels can be predicted; "": that is not known.
func (r *Result) AccuracyText() string {
	a := r.Accuracy
	switch {
	case r.Score != nil:
		text := "A linear probe on these features has a cross-validated " + strings.Replace(r.Score.Text, ": ", " of ", 1) + "."
		if r.InSeries {
			text += " The images come in series, so expect worse on new scenes."
		}
		return text
	case a == nil:
		return ""
	case a.Alike < review.Trusted && len(r.Of(review.Label)) > 0:
		return fmt.Sprintf("A linear probe on these features reaches only %.0f%% accuracy, so many of the doubted labels may be right; try another --model.", 100*a.Alike)
	case r.InSeries:
		return fmt.Sprintf("The images come in series: a linear probe on these features reaches about %.0f%% on images like these, and %.0f%% on new scenes.",
			100*a.Alike, 100*a.Scenes)
	}
	return fmt.Sprintf("A linear probe on these features reaches %.0f%% accuracy, cross-validated on %s.", 100*a.Alike, plural.Count(a.Pictures, "label"))
}

func etc(found []Finding) string {
	if len(found) > 1 {
		return ", ..."
	}
	return ""
}

func files(found []Finding) (n int) {
	for _, f := range found {
		n += len(f.Files)
	}
	return n
}
