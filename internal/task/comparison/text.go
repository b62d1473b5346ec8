package comparison

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"text/tabwriter"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Text writes the table of an update for a terminal, after an empty line. A nil table has no text.
func (t *Table) Text() string {
	if t == nil {
		return ""
	}
	heading, findings := "Both students on the same "+t.Basis("held-out image"), t.Findings("student")
	if t.Measure == Share {
		heading = "How both students sort the same " + t.Basis("training image")
		findings = append(findings, fmt.Sprintf("They disagree on %s. No labels are held out, so to see which is better, give new labelled images to "+
			"pupil eval NEW --against OLD --test FOLDER.", plural.Count(t.Changed, "image")))
	} else if t.Decision != "" {
		findings = append(findings, t.Advise("the old student", "the new student"))
	}
	return "\n" + heading + ":\n" + Align(t.Lines()) + strings.Join(append(findings, ""), "\n")
}

// Basis counts the images, which are called by a noun, and their groups.
func (t *Table) Basis(noun string) string {
	if t.Groups > 0 {
		return plural.Count(t.Images, noun) + " in " + plural.Count(t.Groups, "group")
	}
	return plural.Count(t.Images, noun)
}

// Line is a row for a reader.
type Line struct {
	Name, Old, New, Change, Count string
	Verdict                       string // of this row alone; "": it has none
}

// Lines has the classes, or of many those that changed most, and then the measures of all.
func (t *Table) Lines() (lines []Line) {
	for _, r := range slices.Concat(t.shown(), t.Parts) {
		lines = append(lines, t.line(plain.Short(plain.Text(r.Class)), r))
	}
	if t.Known != nil {
		lines = append(lines, t.line("(old classes)", *t.Known))
	}
	if t.Measure == Share {
		return lines
	}
	lines = append(lines, t.line("("+t.Measure+")", t.All))
	for _, r := range t.Others {
		r.Count = 0
		lines = append(lines, t.line("("+r.Measure+")", r))
	}
	for _, w := range t.Recalls {
		class := plain.Short(plain.Text(w.Class))
		lines = append(lines, t.line(fmt.Sprintf("(recall of %s, %s wanted)", class, confidence.Percent(w.Wanted)), w.Recall), t.line("(its "+t.name(w.FalseAlarms)+")", w.FalseAlarms))
	}
	return lines
}

// Align writes lines in columns, below their heading.
func Align(lines []Line) string {
	var b, trimmed strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	heading := Line{Old: "old", New: "new"}
	if slices.ContainsFunc(lines, func(l Line) bool { return l.Change != "" }) {
		heading.Change = "change"
	}
	for _, l := range append([]Line{heading}, lines...) {
		fmt.Fprintf(w, "  %s\t%8s\t%8s\t%14s\t%s\n", l.Name, l.Old, l.New, l.Change, l.Count)
	}
	w.Flush()
	for line := range strings.Lines(b.String()) {
		trimmed.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return trimmed.String()
}

const mostShown = 30

func (t *Table) shown() []Row {
	if len(t.Classes) <= mostShown {
		return t.Classes
	}
	byChange := func(a, b Row) int { return cmp.Compare(math.Abs(b.New-b.Old), math.Abs(a.New-a.Old)) }
	return slices.SortedStableFunc(slices.Values(t.Classes), byChange)[:mostShown]
}

func (t *Table) line(name string, r Row) Line {
	l := Line{Name: name, Old: figure(t.Task, r.Measure, r.Old), New: figure(t.Task, r.Measure, r.New)}
	switch {
	case r.Added:
		l.Old = "-"
	case r.Dropped:
		l.New = "-"
	case t.Verdict != "":
		l.Change, l.Verdict = t.change(r), t.verdictOf(r)
	}
	if r.Count > 0 {
		l.Count = plural.Count(r.Count, unit(t.Task))
	}
	return l
}

// change writes a row's difference with its margin, in points if its figures are percentages.
func (t *Table) change(r Row) string {
	points := func(v float64) string { return strings.TrimSuffix(figure(t.Task, r.Measure, v), "%") }
	switch {
	case r.New == r.Old && r.Margin == 0:
		return "none"
	case r.New < r.Old:
		return "-" + points(r.Old-r.New) + " ± " + points(r.Margin)
	}
	return "+" + points(r.New-r.Old) + " ± " + points(r.Margin)
}

func figure(taskName, measure string, v float64) string {
	switch {
	case taskName == target.Number:
		return fmt.Sprintf("%.4g", v)
	case measure == AUC:
		return fmt.Sprintf("%.3f", v)
	case perImage(taskName, measure):
		return fmt.Sprintf("%.2f", v)
	}
	return percent(v)
}

// perImage reports whether a measure counts false boxes, of which an image may have any number.
func perImage(taskName, measure string) bool {
	return measure == FalseAlarms && taskName == target.Boxes
}

func percent(share float64) string { return fmt.Sprintf("%.1f%%", 100*share) }

func unit(taskName string) string {
	if taskName == target.Boxes {
		return "object"
	}
	return "image"
}

// name is what a row's measure is called.
func (t *Table) name(r Row) string {
	if perImage(t.Task, r.Measure) {
		return "false boxes per image"
	}
	return r.Measure
}

// Findings are the sentences below the table, the last of which is the verdict. The models are called by a noun.
func (t *Table) Findings(noun string) (findings []string) {
	const listed = 8
	add := func(applies bool, format string, args ...any) {
		if applies {
			findings = append(findings, fmt.Sprintf(format, args...))
		}
	}
	add(len(t.Classes) > mostShown, "%s changed less; --json lists them.", plural.Count(len(t.Classes)-mostShown, "more class"))
	add(t.Unmeasured != nil, "Too few images to measure: %s.", task.Some(t.Unmeasured, listed))
	if t.Verdict == "" {
		return findings
	}
	if t.Task == target.Classes {
		add(t.Changed > 0, "The new %s corrects %s and adds %d.", noun, plural.Count(t.Fixed, "mistake"), t.Broken)
	} else {
		add(t.Changed > 0, "The new %s's answer is clearly better for %s, and clearly worse for %d.", noun, plural.Count(t.Fixed, "image"), t.Broken)
	}
	var fallen, missed, short []string
	for _, r := range t.Classes {
		if t.verdictOf(r) == Worse {
			fallen = append(fallen, r.Class)
		}
	}
	for _, w := range t.Recalls {
		if w.OldMisses && w.NewMisses {
			missed = append(missed, w.Class)
		} else if !w.NewMisses && w.Recall.New < w.Wanted {
			short = append(short, w.Class)
		}
	}
	add(fallen != nil && t.Verdict != Worse, "It has clearly lost on %s.", task.Some(fallen, listed))
	add(short != nil, "Its recall of %s is lower than wanted, though chance could explain that.", task.Some(short, listed))
	add(missed != nil, "Both clearly miss the wanted recall of %s; pupil calibrate sets it from images like these.", task.Some(missed, listed))
	if auc, has := t.auc(); has && t.verdictOf(auc) != Undecided && t.verdictOf(auc) != t.Verdict {
		add(t.Recalls == nil, "Its AUC is clearly %s, so the two differ in their thresholds too; --min-recall compares them at the recall that you need.", t.verdictOf(auc))
		add(t.Recalls != nil, "Its AUC is clearly %s, so at another recall the result may differ.", t.verdictOf(auc))
	}
	return append(findings, t.Conclusion(noun))
}

// Conclusion is the verdict with its reason.
func (t *Table) Conclusion(noun string) string {
	r := t.Lead
	old, updated := figure(t.Task, r.Measure, r.Old), figure(t.Task, r.Measure, r.New)
	reason := fmt.Sprintf("%s %s against %s (%s)", t.name(r), updated, old, t.change(r))
	switch {
	case r.Measure == Recall:
		w := t.Recalls[slices.IndexFunc(t.Recalls, func(w Wanted) bool { return w.Class == r.Class })]
		alarms, misses := t.line("", w.FalseAlarms), map[string]string{Worse: "it", Better: "the old one"}[t.Verdict]
		reason = fmt.Sprintf("%s clearly misses the wanted recall of %s. The new one finds %s against %s, with %s of %s against %s",
			misses, plain.Text(r.Class), updated, old, t.name(w.FalseAlarms), alarms.New, alarms.Old)
	case r.Old == r.New && r.Margin == 0:
		return fmt.Sprintf("Neither is better on these images: %s %s for both.", t.name(r), old)
	case t.Verdict == Undecided && t.verdictOf(r) == Worse:
		return "The new " + noun + " has the better recall, but at a price: " + reason + "."
	case t.Verdict == Undecided:
		return "The difference is within the margin of error: " + reason + ". More labelled images would narrow it."
	}
	return fmt.Sprintf("The new %s is %s: %s.", noun, t.Verdict, reason)
}
