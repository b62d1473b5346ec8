package verdict

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/dataset"
	"pupil/internal/job"
	"pupil/internal/job/refit"
	"pupil/internal/job/wire"
	"pupil/internal/learn/confidence"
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

	OnlyExamples bool // Some class was learned from its name alone.

	Trained, Classes int // training images, and their classes; zeros: not known

	Worth int // if the figures are mean recalls, the number of images with even classes that would measure them as closely; else 0

	Effect float64 // of the groups that the measured images are in, as in confidence.Groups; 0: there are none
}

// The words of Verdict.Compared.
const (
	better = "better"
	alike  = "alike"
	worse  = "worse"
)

// compare says how a share of n images stands to one of m images. What the images cannot distinguish is alike.
func compare(a float64, n int, b float64, m int) string {
	return rank(a, b, math.Hypot(confidence.Margin(a, n), confidence.Margin(b, m)))
}

// Of judges a student for classes.
func Of(f Figures) *wire.Verdict { return build(f.Missing, f.Known, f.Mistakes, f.judge) }

func (f Figures) judge(v *wire.Verdict) (d draft) {
	plain := f.Classifier
	if f.Classifier = *plain.Leading(); plain.MeanLeads() {
		f.Fitted = nil // Fitted is an accuracy, and cannot be compared with a mean over classes.
	}
	c := f.Classifier
	rare, warned := rareClasses(plain, f.Effect), []string(nil)
	if f.Spec.AimsAtRecall() { // the score then depends on the rare classes
		warned = rare
	}
	v.Confused = f.Confused[:min(3, len(f.Confused))]
	if c.Accuracy == nil {
		finding, next := unmeasured(f)
		v.Next = append(lacking(f, v), next)
		return draft{findings: slices.Concat([]string{finding}, rare, caveats(f)), caveats: slices.Concat(warned, caveats(f))}
	}
	images := confidence.Worth(cmp.Or(f.Worth, c.Images), f.Effect)
	judged := min(images, cmp.Or(c.PeerImages, images))
	decisive := true
	if c.Guessing != nil {
		v.Compared["guessing"], decisive = beatsGuessing(plain, f.Effect)
	}
	for name, peer := range map[string]*float64{"untrained": c.Untrained, "teacher": c.Teacher} {
		if peer != nil {
			v.Compared[name] = compare(*c.Accuracy, images, *peer, judged)
		}
	}
	if decisive {
		v.State = state(c, v.Compared)
	}
	name, aside := "accuracy", ""
	if c.MeanLeads() {
		name, aside = "mean recall", fmt.Sprintf(" Its plain accuracy there is %s.", percent(*plain.Accuracy))
	}
	d.figures = append(d.figures, fmt.Sprintf("On %s that it was not trained on, the student's %s is %s (± %s).%s",
		plural.Count(c.Images, "image"), name, percent(*c.Accuracy), plural.Count(Points(c.Margin), "point"), aside))
	d.figures = append(d.figures, peers(c, v.Compared)...)
	if f.NoProbes {
		d.figures = append(d.figures, withoutProbes(f))
	}
	d.caveats = slices.Concat(caveats(f), progress(f, v))
	worst := worstClass(c.Worst, v.Confused)
	d.findings, d.closing = slices.Concat(worst, rare, d.caveats), append(confusions(v), refitted(c.MeasuredStep, f.Unrefitted)...)
	v.Next, d.caveats = next(f, v), slices.Concat(worst, warned, d.caveats)
	return d
}

// withoutProbes says what the number of classes has changed.
func withoutProbes(f Figures) string {
	text := fmt.Sprintf("With %d classes, linear probes would take too long. ", f.Classes)
	if f.Classifier.Untrained == nil {
		return text + "The untrained network was not measured."
	}
	return text + "The untrained network was measured by nearest class mean, which usually scores lower."
}

// gap is how far the training accuracy may exceed the held-out accuracy before a student counts as overfitting.
const gap = 0.1

// learnt is the training accuracy at which a student has learned its images.
const learnt = 0.95

// memorised is the training accuracy under which a student is still short of its own images, however new ones fare.
const memorised = 0.8

func overfits(c wire.Classifier) bool {
	return c.Training != nil && *c.Training >= memorised && *c.Training > *c.Accuracy+max(gap, c.Margin)
}

// trails reports whether a student's figure is behind another by more than would pass for the same, whether or not chance could explain that.
func trails(student, other float64) bool { return student < other-0.02 }

// caughtUp reports whether the student is about as accurate as a teacher that knows the classes.
func caughtUp(f Figures, v *wire.Verdict) bool {
	return f.Taught && v.Compared["teacher"] == alike && !trails(*f.Classifier.Accuracy, *f.Classifier.Teacher)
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

// peers compares the student with guessing, with its untrained network, and with its teacher.
func peers(c wire.Classifier, compared map[string]string) []string {
	words := map[string]string{better: "better than", alike: "about as good as", worse: "worse than"}
	var parts []string
	for _, p := range []struct {
		name, text string
		value      *float64
	}{
		{"guessing", "guessing", c.Guessing}, {"untrained", "the same network before training", c.Untrained}, {"teacher", "its teacher", c.Teacher},
	} {
		if p.value != nil && (p.name != "guessing" || c.ByClass == nil || c.MeanLeads()) { // In the other case, rareClasses compares with guessing.
			word := words[compared[p.name]]
			if compared[p.name] == alike && trails(*c.Accuracy, *p.value) {
				word = "not clearly worse than"
			}
			parts = append(parts, fmt.Sprintf("%s %s (%s)", word, p.text, percent(*p.value)))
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

// progress says whether the student still learns or overfits.
func progress(f Figures, v *wire.Verdict) []string {
	c, known := f.Classifier, ""
	if c.Training != nil {
		known = percent(*c.Training)
	}
	switch v.State {
	case wire.StateUnknown:
		return []string{"The held-out images are too few to show whether the student beats guessing."}
	case wire.StateFailed:
		if known := c.Familiar; known != nil && known.Low > max(*c.Accuracy, deref(c.Guessing)) || f.Review.InSeries && deref(c.Training) >= learnt {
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
func refitted(step int, unrefitted bool) []string {
	switch {
	case step > 0:
		return []string{fmt.Sprintf("These figures are those of the student after step %d (the run's folder %q). Its last steps then learned the held-out images too.",
			step, refit.Folder)}
	case unrefitted:
		return []string{"This student is from before the job's last steps, so it has not learned the held-out images."}
	}
	return nil
}

// excluded says which held-out images do not count: those of missing classes, and those known from training.
func excluded(missing []string, known int) (out []string) {
	if n := len(missing); n > 0 {
		names := make([]string, n)
		for i, m := range missing {
			names[i] = Plain(m)
		}
		out = append(out, fmt.Sprintf("The held-out images of %s are excluded, because no training image has that class: check the folder names.", list(names)))
	}
	if known > 0 {
		out = append(out, fmt.Sprintf("%s of the held-out images %s also among the training images, and %s not count.", strconv.Itoa(known),
			plural.Word(known, "is", "are"), plural.Word(known, "does", "do")))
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
