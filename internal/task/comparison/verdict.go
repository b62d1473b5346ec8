package comparison

import (
	"cmp"
	"math"
	"slices"

	"pupil/internal/data/target"
)

// This file decides which model is better.

// gain is a row's difference, with the sign that makes it positive if the new model is ahead.
func (t *Table) gain(r Row) float64 {
	if r.Measure == FalseAlarms || t.Task == target.Number { // whose score is an error
		return r.Old - r.New
	}
	return r.New - r.Old
}

// Ahead returns 1 if the new model is ahead in the leading row, -1 if the old one is, and else 0, whether or not chance could explain that.
func (t *Table) Ahead() int { return cmp.Compare(t.gain(t.Lead), 0) }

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
func (t *Table) judge() {
	if t.Recalls == nil {
		t.Lead = t.All
		if auc, has := t.auc(); has && t.verdictOf(t.All) == Undecided && t.verdictOf(auc) != Undecided && t.gain(auc)*t.gain(t.All) >= 0 {
			t.Lead = auc
		}
	}
	t.Verdict = t.verdictOf(t.Lead)
	for _, verdict := range []string{Worse, Better} {
		if i := slices.IndexFunc(t.Recalls, func(w Wanted) bool { return t.verdictOfRecall(w) == verdict }); i >= 0 {
			t.Verdict, t.Lead = verdict, t.Recalls[i].Recall
			return
		}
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
