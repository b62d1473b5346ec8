package verdict

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/coordinator/job"
	"pupil/coordinator/wire"
	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/refit"
	"pupil/internal/learn/confidence"
	"pupil/storage/dataset"
)

// Figures are what a verdict is made of.
type Figures struct {
	Classifier wire.Classifier
	Spec       *job.Spec
	Fitted     *float64         // accuracy of a classifier fitted to the trained student's features; nil: not measured
	NoProbes   bool             // there are too many classes for linear probes
	Taught     bool             // the teacher's own classifier knows the classes
	Confused   []wire.Confusion // the most frequent first
	Missing    []string         // classes of the held-out images that the training images lack
	Known      int              // held-out images that are training images, too
	Mistakes   string           // where the sheet of mistakes lies; "": there is none
	Review     dataset.Review   // of the training images
	Unlabelled bool             // none of these has a label
	Unrefitted bool             // the job has a refit, but the student is from before it

	Trained, Classes int // training images, and their classes; zeros: not known
}

// Margin is half the 95% interval (Wilson 1927) of a share that was measured on n images.
func Margin(share float64, n int) float64 { return confidence.Margin(share, n) }

// The words of Verdict.Compared.
const (
	better = "better"
	alike  = "alike"
	worse  = "worse"
)

// compare says how a share of n images stands to one of m images. What the images cannot distinguish is alike.
func compare(a float64, n int, b float64, m int) string {
	switch margin := math.Hypot(Margin(a, n), Margin(b, m)); {
	case a > b+margin:
		return better
	case a < b-margin:
		return worse
	}
	return alike
}

// Of judges a student.
func Of(f Figures) *wire.Verdict {
	c := f.Classifier
	v := &wire.Verdict{
		State: wire.StateUnknown, Compared: map[string]string{}, Findings: []string{}, Next: []string{}, Confused: f.Confused[:min(3, len(f.Confused))],
		MissingClasses: f.Missing, KnownImages: f.Known, Mistakes: f.Mistakes,
	}
	if c.Accuracy == nil {
		finding, next := unmeasured(f)
		v.Findings, v.Next = slices.Concat([]string{finding}, rareClasses(c.ByClass), caveats(f), left(f)), append(lacking(f, v), next)
		v.Brief, v.Caveats = v.Findings, slices.Concat(caveats(f), left(f))
		return v
	}
	judged := c.Images
	if c.PeerImages > 0 {
		judged = c.PeerImages
	}
	decisive := true
	if c.Guessing != nil {
		v.Compared["guessing"], decisive = beatsGuessing(c)
	}
	for name, peer := range map[string]*float64{"untrained": c.Untrained, "teacher": c.Teacher} {
		if peer != nil {
			v.Compared[name] = compare(*c.Accuracy, c.Images, *peer, judged)
		}
	}
	if decisive {
		v.State = state(c, v.Compared)
	}
	v.Findings = append(v.Findings, fmt.Sprintf("On %s that it was not trained on, the student's accuracy is %s (± %s).",
		plural.Count(c.Images, "image"), percent(*c.Accuracy), plural.Count(Points(c.Margin), "point")))
	v.Findings = append(v.Findings, peers(c, v.Compared)...)
	if f.NoProbes {
		v.Findings = append(v.Findings, withoutProbes(f))
	}
	v.Brief = slices.Concat(rareClasses(c.ByClass), caveats(f), progress(f, v), left(f), confusions(v), refitted(f))
	v.Findings = append(v.Findings, v.Brief...)
	v.Next, v.Caveats = next(f, v), slices.Concat(caveats(f), progress(f, v), left(f))
	return v
}

// withoutProbes says what the number of classes has changed.
func withoutProbes(f Figures) string {
	text := fmt.Sprintf("With %d classes, linear probes would take too long. ", f.Classes)
	if f.Classifier.Untrained == nil {
		return text + "The untrained network was not measured."
	}
	return text + "The untrained network was measured by nearest class mean, which usually scores lower."
}

// gap is how much better than new images a student that does not overfit may know those of its training.
const gap = 0.1

// learnt is the share of its training images from which on a student knows them.
const learnt = 0.95

func overfits(c wire.Classifier) bool {
	return c.Training != nil && *c.Training > *c.Accuracy+max(gap, c.Margin)
}

func state(c wire.Classifier, compared map[string]string) string {
	switch {
	case compared["guessing"] != better || compared["untrained"] == worse && c.ByClass == nil: // balancing trades plain accuracy for the rare classes
		return wire.StateFailed
	case overfits(c):
		return wire.StateOverfitting
	case compared["teacher"] == worse:
		return wire.StateLearning
	case compared["teacher"] == "" && c.Training != nil && *c.Training < learnt:
		return wire.StateLearning
	}
	return wire.StateSettled
}

// peers compares with who guesses, with the student before its training, and with the teacher.
func peers(c wire.Classifier, compared map[string]string) []string {
	words := map[string]string{better: "better than", alike: "about as good as", worse: "worse than"}
	var parts []string
	for _, p := range []struct {
		name, text string
		value      *float64
	}{
		{"guessing", "guessing", c.Guessing}, {"untrained", "the same network before training", c.Untrained}, {"teacher", "its teacher", c.Teacher},
	} {
		if p.value != nil && (p.name != "guessing" || c.ByClass == nil) { // else rareClasses compares with guessing
			parts = append(parts, fmt.Sprintf("%s %s (%s)", words[compared[p.name]], p.text, percent(*p.value)))
		}
	}
	if len(parts) == 0 {
		return nil
	}
	quick := ""
	if c.PeerImages > 0 {
		quick = fmt.Sprintf(" The others were measured on %d of the images (evaluate.quick).", c.PeerImages)
	}
	return []string{"That is " + list(parts) + "." + quick}
}

// progress says whether it still learns or overfits.
func progress(f Figures, v *wire.Verdict) []string {
	c, known := f.Classifier, ""
	if c.Training != nil {
		known = percent(*c.Training)
	}
	switch v.State {
	case wire.StateUnknown:
		return []string{"The held-out images are too few to show whether the student beats guessing."}
	case wire.StateFailed:
		if f.Review.InSeries && deref(c.Training) >= learnt {
			return []string{"It has learned its training scenes, but fails on the held-out ones: do not use this student on new scenes."}
		}
		return []string{"Training made no measurable improvement: do not use this student."}
	case wire.StateOverfitting:
		return []string{fmt.Sprintf("It overfits: it gets %s of its training images right, but far fewer new ones.", known)}
	case wire.StateLearning:
		if v.Compared["teacher"] == worse {
			return []string{"It has not caught up with its teacher yet."}
		}
		return []string{fmt.Sprintf("It is still learning: even on its training images, its accuracy is only %s.", known)}
	}
	return nil
}

// refitted says which network was measured, if the job has a refit.
func refitted(f Figures) []string {
	switch step := f.Classifier.MeasuredStep; {
	case step > 0:
		return []string{fmt.Sprintf("These figures are those of the student after step %d (the run's folder %q). Its last steps then learned the held-out images too.",
			step, refit.Folder)}
	case f.Unrefitted:
		return []string{"This student is from before the job's last steps, so it has not learned the held-out images."}
	}
	return nil
}

// left are the held-out images that do not count.
func left(f Figures) (out []string) {
	if n := len(f.Missing); n > 0 {
		names := make([]string, n)
		for i, m := range f.Missing {
			names[i] = Plain(m)
		}
		out = append(out, fmt.Sprintf("The held-out images of %s are excluded, because no training image has that class: check the folder names.", list(names)))
	}
	if f.Known > 0 {
		out = append(out, fmt.Sprintf("%s of the held-out images %s also among the training images, and %s not count.", strconv.Itoa(f.Known),
			plural.Word(f.Known, "is", "are"), plural.Word(f.Known, "does", "do")))
	}
	return out
}

func confusions(v *wire.Verdict) (out []string) {
	var parts []string
	for _, c := range v.Confused {
		parts = append(parts, fmt.Sprintf("%s for %s (%d of %d)", Plain(c.Class), Plain(c.TakenFor), c.Images, c.Of))
	}
	if len(parts) > 0 {
		out = append(out, "Most often it mistakes "+list(parts)+".")
	}
	if v.Mistakes != "" {
		out = append(out, "Its most confident mistakes are shown in "+v.Mistakes+": check them for wrong labels.")
	}
	return out
}

// Points is a share in whole hundredths, rounded up.
func Points(share float64) int { return int(math.Ceil(100*share - 1e-9)) }

func percent(share float64) string { return fmt.Sprintf("%.0f%%", 100*share) }

// list joins parts as a sentence does.
func list(parts []string) string {
	if len(parts) < 2 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:len(parts)-1], ", ") + " and " + parts[len(parts)-1]
}

// Plain is a user's text with everything that a terminal would obey replaced.
func Plain(s string) string { return plain.Text(s) }
