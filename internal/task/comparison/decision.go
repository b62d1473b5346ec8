package comparison

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// This file decides whether the new model may replace the old one. It may only if the images show that it is good enough.

// The values of Table.Decision.
const (
	Ship    = "ship"
	Keep    = "keep"
	Unknown = "unknown" // the images or the models allow no decision
)

const (
	// DefaultLoss is the points by which a model may be behind. Without any, one of two equal models would always be refused.
	DefaultLoss = 1.0

	// doubt is the points by which a model may be worse than its allowance without the images showing it. With the default allowance, a model
	// that is 5 points worse therefore passes in under one test of twenty, however few images that has.
	doubt = 4.0

	// leastGroups is the fewest groups, or single images, that can show a difference: five all fall on one side in one test of sixteen.
	leastGroups = 6
)

// Bar is what the new model must clear.
type Bar struct {
	MaxLoss  *float64 // the points that it may lose, in all and on each class, whatever it costs; nil: DefaultLoss, and the costs count
	MinScore float64  // the least that it must score; 0: there is no floor

	Cheaper, Dearer bool // it takes much less time or space than the old one, or much more, and the other cost does not make up for that

	Intended bool   // it may lack classes of the old model, and the images may lack some of its own
	Lenient  bool   // only a loss beyond chance keeps the old model, and any other leaves the decision Unknown
	Obstacle string // a reason why no images could decide; "": there is none
}

func (b Bar) allowed() float64 { return *cmp.Or(b.MaxLoss, new(DefaultLoss)) }

// Decide sets the table's Decision and its Reason. The first rule that has something to say decides. A table without a verdict stays without a decision.
func (t *Table) Decide(b Bar) {
	if t == nil || t.Verdict == "" {
		return
	}
	suspected := Keep
	if b.Lenient {
		suspected = Unknown
	}
	for _, rule := range []struct {
		decision string
		reason   func(Bar) string
	}{
		{Unknown, t.incomparable},
		{Keep, t.belowFloor},
		{Keep, t.clearlyWorse},
		{Unknown, t.unevenRecall},
		{Keep, t.lostOnAClass},
		{Unknown, t.unmeasured},
		{suspected, t.behind},
		{Unknown, t.inDoubt},
		{Unknown, t.classInDoubt},
	} {
		if t.Reason = rule.reason(b); t.Reason != "" {
			t.Decision = rule.decision
			return
		}
	}
	t.Decision, t.Reason = Ship, t.merit(b)
}

// Advise is the decision in a sentence, for two models' names.
func (t *Table) Advise(old, updated string) string {
	opening := map[string]string{Ship: "Ship " + updated, Keep: "Keep " + old, Unknown: "Pupil cannot judge " + updated}[t.Decision]
	return opening + ": " + t.Reason + "."
}

// point is the size of a point in a row. An error has no upper bound, so its point is a twentieth of the old error, as it is at an accuracy of 80%.
func (t *Table) point(r Row) float64 {
	switch {
	case t.OfErrors():
		return max(r.Old/20, math.SmallestNonzeroFloat32)
	case perImage(t.Task, r.Measure):
		return max(r.Old/20, 0.01)
	}
	return 0.01
}

// loss returns the points by which the new model is behind in a row, and the margin of that. The loss is rounded, so that one of exactly the allowance is within it.
func (t *Table) loss(r Row) (loss, margin float64) {
	return math.Round(-t.gain(r)/t.point(r)*1e6) / 1e6, r.Margin / t.point(r)
}

func points(n float64) string {
	text := strings.TrimSuffix(fmt.Sprintf("%.1f", n), ".0")
	if text == "1" {
		return "1 point"
	}
	return text + " points"
}

func some(classes []string) string {
	const listed = 8
	return plain.Text(task.Some(classes, listed))
}

func (t *Table) incomparable(b Bar) string {
	recalls := func(r confidence.Recalls) string { return plain.Text(cmp.Or(r.String(), confidence.NoRecalls)) }
	switch old, updated := t.sides[0], t.sides[1]; {
	case b.Obstacle != "":
		return b.Obstacle
	case !sameRecalls(old, updated):
		return fmt.Sprintf("the recalls differ, with %s for the old model and %s for the new one; give both the same with pupil calibrate --min-recall",
			recalls(old.Recalls), recalls(updated.Recalls))
	case !b.Intended && t.Classes != nil && len(subset.Without(old.classes, updated.classes)) > 0:
		return fmt.Sprintf("it lacks %s; if that is meant, pass --assume intended, and for a class that was merged or split, pass --rename OLD=NEW",
			some(subset.Without(old.classes, updated.classes)))
	}
	return ""
}

func (t *Table) belowFloor(b Bar) string {
	if b.MinScore == 0 {
		return ""
	}
	for _, r := range t.own {
		if r.New < b.MinScore {
			return fmt.Sprintf("the new one's %s of %s is below --min-accuracy %g", r.Measure, percent(r.New), b.MinScore)
		}
	}
	return ""
}

// clearlyWorse refuses a missed recall, and a loss beyond chance that is too large or buys nothing.
func (t *Table) clearlyWorse(b Bar) string {
	switch loss, _ := t.loss(t.Lead); {
	case t.Verdict != Worse:
	case t.Lead.Measure == Recall:
		return "the new one clearly misses the wanted recall of " + plain.Text(t.Lead.Class)
	case loss > b.allowed() || b.MaxLoss == nil && !b.Cheaper:
		return "the new one is clearly worse"
	}
	return ""
}

// judged returns the rows of the classes that both models have, but for those whose wanted recall says how good they must be.
func (t *Table) judged() []Row {
	return slices.DeleteFunc(slices.Clone(t.Classes), func(r Row) bool {
		return r.Added || r.Dropped || slices.ContainsFunc(t.Recalls, func(w Wanted) bool { return w.Class == r.Class })
	})
}

// lostOnAClass looks for a loss that chance does not explain. One class has few images, so nearly every model is a point behind on some. The margins
// widen with the number of classes (Bonferroni), so that an equal model fails here in under one test of ten.
func (t *Table) lostOnAClass(b Bar) string {
	rows := t.judged()
	widen := max(1, math.Sqrt2*math.Erfinv(1-0.2/float64(max(1, len(rows))))/1.96)
	if t.Known != nil {
		rows = append(rows, *t.Known)
	}
	rows = slices.DeleteFunc(rows, func(r Row) bool {
		loss, margin := t.loss(r)
		return loss-widen*margin <= b.allowed()
	})
	if len(rows) == 0 {
		return ""
	}
	worst := slices.MinFunc(rows, func(a, b Row) int { return cmp.Compare(t.gain(a), t.gain(b)) })
	return fmt.Sprintf("the new one has clearly lost more than %s on %s, from %s to %s; --max-loss allows more",
		points(b.allowed()), plain.Text(cmp.Or(worst.Class, "the old classes")), percent(worst.Old), percent(worst.New))
}

func (t *Table) unmeasured(b Bar) string {
	costless := slices.DeleteFunc(t.sides[1].Recalls.Names(), func(class string) bool {
		return slices.ContainsFunc(t.Recalls, func(w Wanted) bool { return w.Class == class })
	})
	switch {
	case cmp.Or(t.Groups, t.Images) < leastGroups:
		return fmt.Sprintf("%s cannot show any difference; that takes at least %d groups or single images", t.Basis("image"), leastGroups)
	case len(costless) > 0:
		return fmt.Sprintf("the recall of %s is not measured; that takes images with it, and some without", some(costless))
	case len(t.Unmeasured) > 0 && !b.Intended:
		return fmt.Sprintf("no image is labelled %s; add some, or pass --assume intended to judge the other classes", some(t.Unmeasured))
	}
	return ""
}

// unevenRecall notices that the old model may have fewer false alarms only because it misses a recall.
func (t *Table) unevenRecall(b Bar) string {
	i := slices.IndexFunc(t.Recalls, func(w Wanted) bool { return t.verdictOfRecall(w) == Better })
	if loss, _ := t.loss(t.whole); i < 0 || loss <= b.allowed() {
		return ""
	}
	return fmt.Sprintf("it has more false alarms, but the old model misses the recall of %s; run pupil calibrate on the old one, with recent images",
		plain.Text(t.Recalls[i].Class))
}

func (t *Table) behind(b Bar) string {
	if loss, _ := t.loss(t.whole); loss > b.allowed() {
		return fmt.Sprintf("the new one is %s behind in %s, where --max-loss allows %s", points(loss), t.name(t.whole), points(b.allowed()))
	}
	if b.MaxLoss == nil && b.Dearer && t.Verdict != Better {
		return "the new one is much slower or larger, and not clearly better; with --max-loss, only the scores count"
	}
	return ""
}

// inDoubt is a test of non-inferiority, which is one-sided at 5%. Where the models hardly differ, the margin says nothing of the mistakes that the images
// happened to miss, and the rule of three bounds those (Hanley and Lippman-Hand, 1983).
func (t *Table) inDoubt(b Bar) string {
	loss, margin := t.loss(t.whole)
	if worst := loss + max(margin*1.645/1.96, 300/float64(t.Images)); worst > b.allowed()+doubt && !t.identical() && t.verdictOf(t.whole) != Better {
		return fmt.Sprintf("on %s, it could be %s worse without that showing; label more, or allow more with --max-loss", t.Basis("image"), points(worst))
	}
	return ""
}

// classInDoubt looks for a loss that is too large to ignore, although its class has too few images to prove it.
func (t *Table) classInDoubt(b Bar) string {
	const least = 3 // Fewer new mistakes than this are common among many small classes.
	for _, r := range t.judged() {
		if loss, _ := t.loss(r); loss > b.allowed() && r.New <= r.Old/2 && math.Round(loss/100*float64(r.Count)) >= least {
			return fmt.Sprintf("%s has fallen from %s to %s, but on only %s; label more of them",
				plain.Text(r.Class), percent(r.Old), percent(r.New), plural.Count(r.Count, unit(t.Task)))
		}
	}
	for _, w := range t.Recalls {
		if r := w.Recall; 100*(min(w.Wanted, r.Old)-r.New) > b.allowed()+doubt {
			return fmt.Sprintf("its recall of %s is %s, but on only %s; label more of them", plain.Text(w.Class), percent(r.New), plural.Count(r.Count, unit(t.Task)))
		}
	}
	return ""
}

// identical reports whether the models are one and the same, as far as their answers and their losses show.
func (t *Table) identical() bool {
	return slices.EqualFunc(t.sides[0].images, t.sides[1].images, func(a, b seen) bool { return a.key() == b.key() && a.Grade == b.Grade })
}

// merit is the reason to ship.
func (t *Table) merit(b Bar) string {
	switch loss, _ := t.loss(t.whole); {
	case t.identical():
		return "it gives the same answers"
	case t.Verdict == Better:
		return "it is clearly better"
	case loss < 0:
		return "it is ahead, though not clearly"
	case b.Cheaper:
		return "it is much cheaper, and at most " + points(b.allowed()) + " behind"
	}
	return "it is at most " + points(b.allowed()) + " behind"
}
