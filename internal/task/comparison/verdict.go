package comparison

import (
	"math"
	"slices"

	"pupil/internal/data/target"
)

// This file decides which model is better.

// OfErrors reports whether the task's score is an error, and no share of what is right.
func (t *Table) OfErrors() bool { return t.Task == target.Number }

// gain is a row's difference, with the sign that makes it positive if the new model is ahead.
func (t *Table) gain(r Row) float64 {
	if r.Measure == FalseAlarms || t.OfErrors() {
		return r.Old - r.New
	}
	return r.New - r.Old
}

// verdictOf is what a row alone says.
func (t *Table) verdictOf(r Row) string {
	switch gain := t.gain(r); {
	case math.Abs(gain) <= r.Margin:
		return Undecided
	case gain > 0:
		return Better
	}
	return Worse
}

// judge sets the Verdict and the Lead. With wanted recalls, a model that alone misses one is worse, and otherwise the false alarms decide. Without any, the
// score of all classes does. If that is too close to call, the AUC decides in its direction, since it also sees the answers that were nearly wrong.
//
// Any model reaches a recall by flagging every image. So the new one is not better for that alone, if it has clearly more false alarms.
func (t *Table) judge() {
	auc, ranked := t.auc()
	if t.Lead = t.whole; t.whole.Measure == "" {
		t.whole, t.Lead = t.All, t.All
		if ranked && t.verdictOf(t.All) == Undecided && t.verdictOf(auc) != Undecided && t.gain(auc)*t.gain(t.All) >= 0 {
			t.Lead = auc
		}
	}
	t.Verdict = t.verdictOf(t.Lead)
	first := func(verdict string) int {
		return slices.IndexFunc(t.Recalls, func(w Wanted) bool { return t.verdictOfRecall(w) == verdict })
	}
	switch worse, better := first(Worse), first(Better); {
	case worse >= 0:
		t.Verdict, t.Lead = Worse, t.Recalls[worse].Recall
	case better < 0:
	case t.Verdict != Worse:
		t.Verdict, t.Lead = Better, t.Recalls[better].Recall
	case ranked && t.verdictOf(auc) == Worse:
		t.Lead = auc
	default:
		t.Verdict = Undecided
	}
}

// verdictOfRecall is Undecided if both models reach a recall, or both miss it about equally.
func (t *Table) verdictOfRecall(w Wanted) string {
	switch {
	case w.OldMisses && w.NewMisses:
		return t.verdictOf(w.Recall)
	case w.NewMisses:
		return Worse
	case w.OldMisses:
		return Better
	}
	return Undecided
}

func (t *Table) auc() (Row, bool) {
	i := slices.IndexFunc(t.Others, func(r Row) bool { return r.Measure == AUC })
	if i < 0 {
		return Row{}, false
	}
	return t.Others[i], true
}
