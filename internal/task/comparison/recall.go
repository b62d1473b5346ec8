package comparison

import (
	"cmp"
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

// listRecalls holds both models to the recalls that the new one is meant to reach, and makes their mean false alarms the leading row.
func (t *Table) listRecalls(old, updated *sample, blocks int) (estimates []*estimate) {
	var classes []string
	before := old.reached(updated.Recalls, blocks)
	for _, r := range updated.reached(updated.Recalls, blocks) {
		if r.FalseAlarms == nil { // The images cannot show what the recall costs, and the class's own row has the recall.
			continue
		}
		i := slices.IndexFunc(before, func(was Reached) bool { return was.Class == r.Class })
		classes, t.Recalls = append(classes, r.Class), append(t.Recalls, Wanted{
			Class: r.Class, Wanted: r.Wanted, OldMisses: i < 0 || before[i].Missed(), NewMisses: r.Missed(),
			Recall: Row{Measure: Recall, Class: r.Class, Count: r.Count}, FalseAlarms: Row{Measure: FalseAlarms, Class: r.Class},
		})
	}
	for i, w := range t.Recalls {
		estimates = append(estimates,
			&estimate{row: &t.Recalls[i].Recall, terms: []term{recallOf(w.Class)}},
			&estimate{row: &t.Recalls[i].FalseAlarms, terms: []term{falseAlarmsOf(w.Class)}})
	}
	if classes != nil {
		t.Lead.Measure, estimates = FalseAlarms, append(estimates, &estimate{row: &t.Lead, terms: each(classes, falseAlarmsOf)})
	}
	return estimates
}
