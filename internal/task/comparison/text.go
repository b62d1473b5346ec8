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
	"pupil/internal/task"
)

// Text writes the table for a terminal, after an empty line. A nil table has no text.
func (t *Table) Text() string {
	if t == nil {
		return ""
	}
	var b strings.Builder
	if t.Measure == Share {
		fmt.Fprintf(&b, "\nHow both students sort the same %s:\n", plural.Count(t.Images, "training image"))
	} else {
		fmt.Fprintf(&b, "\nBoth students on the same %s (%s):\n", plural.Count(t.Images, "held-out image"), t.Measure)
	}
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "  \t%6s\t%6s\n", "old", "new")
	shown := t.shown()
	for _, r := range shown {
		fmt.Fprintln(w, t.line(plain.Short(r.Class), r))
	}
	if t.Known != nil {
		fmt.Fprintln(w, t.line("(old classes)", *t.Known))
	}
	if t.Measure != Share {
		fmt.Fprintln(w, t.line("(all)", t.All))
	}
	w.Flush()
	if n := len(t.Classes) - len(shown); n > 0 {
		fmt.Fprintf(&b, "%s changed less; --json lists them.\n", plural.Count(n, "more class"))
	}
	if t.Unmeasured != nil {
		fmt.Fprintf(&b, "Too few images to measure: %s.\n", task.Some(t.Unmeasured, 8))
	}
	return b.String() + t.conclusion() + "\n"
}

// shown returns the classes, or of many those that changed most.
func (t *Table) shown() []Row {
	const most = 30
	if len(t.Classes) <= most {
		return t.Classes
	}
	byChange := func(a, b Row) int { return cmp.Compare(math.Abs(b.New-b.Old), math.Abs(a.New-a.Old)) }
	return slices.SortedStableFunc(slices.Values(t.Classes), byChange)[:most]
}

func (t *Table) line(name string, r Row) string {
	figure := func(v float64) string {
		if t.Task == target.Number {
			return fmt.Sprintf("%.4g", v)
		}
		return fmt.Sprintf("%.1f%%", 100*v)
	}
	old, unit := figure(r.Old), "image"
	if r.Added {
		old = "-"
	}
	if t.Task == target.Boxes {
		unit = "object"
	}
	line := fmt.Sprintf("  %s\t%6s\t%6s", name, old, figure(r.New))
	if r.Count > 0 {
		line += "\t" + plural.Count(r.Count, unit)
	}
	return line
}

func (t *Table) conclusion() string {
	if t.Measure == Share {
		return fmt.Sprintf("They disagree on %s. No labels are held out, so to see which is better, run pupil predict with each on new labelled images.",
			plural.Count(t.Changed, "image"))
	}
	text := "The difference is within the margin of error"
	if gain := t.gain(); gain > 0 {
		text = "The new student is better"
	} else if gain < 0 {
		text = "The new student is worse, so keep the old one, or update with more --minutes"
	}
	if t.Task == target.Classes {
		text += fmt.Sprintf(": the update corrects %s and adds %d", plural.Count(t.Fixed, "mistake"), t.Broken)
	}
	return text + "."
}
