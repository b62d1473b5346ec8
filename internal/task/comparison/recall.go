package comparison

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"pupil/internal/learn/confidence"
)

// This file measures models that are meant to reach a recall.

// Reached is how a model does for a class with a wanted recall.
type Reached struct {
	Class       string   `json:"class"`
	Wanted      float64  `json:"wanted"`
	Count       int      `json:"count"` // images of the class, or its objects
	Recall      float64  `json:"recall"`
	Low         float64  `json:"low"` // the 95% interval of the recall
	High        float64  `json:"high"`
	FalseAlarms *float64 `json:"false_alarms,omitempty"` // nil: all images have the class
}

// Missed reports whether the recall is lower than wanted by more than chance explains.
func (r Reached) Missed() bool { return r.High < r.Wanted }

// reached measures those of some wanted recalls whose classes the images have, in the order of the names. The intervals count blocks, not images.
func (s *sample) reached(wanted confidence.Recalls, blocks int) (list []Reached) {
	all := s.without(none)
	for class, recall := range wanted {
		if p := all.parts[class]; p.Count > 0 {
			r := Reached{Class: class, Wanted: recall, Count: p.Count, Recall: share(p.Found, p.Count)}
			if p.Others > 0 {
				r.FalseAlarms = new(share(p.False, p.Others))
			}
			list = append(list, r)
		}
	}
	if list == nil {
		return nil
	}
	slices.SortFunc(list, func(a, b Reached) int { return cmp.Compare(a.Class, b.Class) })
	groups := make([]confidence.Groups, len(list))
	for block := range blocks {
		rest := s.without(block)
		for k, r := range list {
			whole, part := all.parts[r.Class], rest.parts[r.Class]
			for i := range whole.Count - part.Count {
				found := 0.0
				if i < whole.Found-part.Found {
					found = 1
				}
				groups[k].Add(strconv.Itoa(block), found)
			}
		}
	}
	for k, r := range list {
		list[k].Low, list[k].High = confidence.Interval(r.Recall, confidence.Worth(r.Count, groups[k].Effect()))
	}
	return list
}

// Wanted compares the models for a class with a wanted recall.
type Wanted struct {
	Class       string  `json:"class"`
	Wanted      float64 `json:"wanted"`
	Recall      Row     `json:"recall"`
	FalseAlarms Row     `json:"false_alarms"`
	OldMisses   bool    `json:"old_misses"` // see Reached.Missed
	NewMisses   bool    `json:"new_misses"`
}

// sameRecalls reports whether two models are meant to reach the same recalls, for the classes that both have.
func sameRecalls(old, updated *Side) bool {
	return maps.Equal(old.Recalls.Of(updated.classes), updated.Recalls.Of(old.classes))
}

// listRecalls holds both models to their recalls, if these are the same. The mean false alarms of the classes that both have then lead.
func (t *Table) listRecalls(old, updated *sample, blocks int) (estimates []*estimate) {
	if !sameRecalls(old.Side, updated.Side) {
		return nil
	}
	var classes []string
	before := old.reached(updated.Recalls, blocks)
	for _, r := range updated.reached(updated.Recalls, blocks) {
		if r.FalseAlarms == nil { // The images cannot show what the recall costs, and the class's own row has the recall.
			continue
		}
		added, i := !slices.Contains(old.classes, r.Class), slices.IndexFunc(before, func(was Reached) bool { return was.Class == r.Class })
		t.Recalls = append(t.Recalls, Wanted{
			Class: r.Class, Wanted: r.Wanted, OldMisses: !added && (i < 0 || before[i].Missed()), NewMisses: r.Missed(),
			Recall: Row{Measure: Recall, Class: r.Class, Added: added, Count: r.Count}, FalseAlarms: Row{Measure: FalseAlarms, Class: r.Class, Added: added},
		})
		if !added {
			classes = append(classes, r.Class)
		}
	}
	for i, w := range t.Recalls {
		estimates = append(estimates,
			&estimate{row: &t.Recalls[i].Recall, terms: []term{recallOf(w.Class)}},
			&estimate{row: &t.Recalls[i].FalseAlarms, terms: []term{falseAlarmsOf(w.Class)}})
	}
	if classes != nil {
		t.whole.Measure, estimates = FalseAlarms, append(estimates, &estimate{row: &t.whole, terms: each(classes, falseAlarmsOf)})
	}
	return estimates
}
