package comparison

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/base/plural"
	"pupil/internal/data/target"
	"pupil/internal/learn/confidence"
	"pupil/internal/task"
)

// Profile is how good one model is, in the figures of a Table.
type Profile struct {
	Task    string       `json:"task"`
	Score   task.Score   `json:"score"`
	Classes []ClassScore `json:"classes,omitempty"`
	Recalls []Reached    `json:"recalls,omitempty"` // of the classes that have a wanted recall

	// Of a classifier:
	MeanRecall *float64 `json:"mean_recall,omitempty"` // if the classes are uneven
	AUC        *float64 `json:"auc,omitempty"`         // if there are two
}

// ClassScore is the task's measure for one class, which for a classifier is its recall.
type ClassScore struct {
	Class string  `json:"class"`
	Count int     `json:"count"` // images, or objects for boxes
	Value float64 `json:"value"`
}

// Profile scores the side's labelled images.
func (s *Side) Profile() *Profile {
	samples, _, groups := draw(s)
	all := samples[0].without(none)
	p := &Profile{Task: s.task.Name(), Score: samples[0].score, Recalls: samples[0].reached(s.Recalls, min(groups, mostBlocks))}
	classes := slices.DeleteFunc(slices.Sorted(maps.Keys(all.parts)), func(class string) bool { return class == "" })
	for _, class := range classes {
		p.Classes = append(p.Classes, ClassScore{class, all.parts[class].Count, all.parts[class].Value})
	}
	if p.Task == target.Classes && uneven(all.parts) {
		p.MeanRecall = new(mean(each(classes, valueOf), all))
	}
	if all.auc.Count > 0 {
		p.AUC = &all.auc.Value
	}
	return p
}

// Lines describes the profile to a reader, the most important figure first.
func (p *Profile) Lines() (lines []string) {
	for _, r := range p.Recalls {
		lines = append(lines, r.Text(p.Task))
	}
	if p.Task != target.Classes {
		return slices.Concat(lines, []string{p.Score.Text}, p.Score.Notes)
	}
	if p.MeanRecall != nil {
		lines = append(lines, "mean recall: "+percent(*p.MeanRecall))
	}
	lines = append(lines, fmt.Sprintf("accuracy: %s on %s", task.Percent(p.Score), plural.Count(p.Score.Images, "image")))
	if p.AUC != nil {
		lines = append(lines, "AUC: "+figure(p.Task, AUC, *p.AUC))
	}
	const listed = 8
	var recalls []string
	for _, c := range slices.SortedStableFunc(slices.Values(p.Classes), func(a, b ClassScore) int { return cmp.Compare(a.Value, b.Value) }) {
		recalls = append(recalls, fmt.Sprintf("%s %s of %d", c.Class, percent(c.Value), c.Count))
	}
	return append(lines, "recall, weakest class first: "+task.Some(recalls, listed))
}

// Text says what recall a model for some task has reached, and at what price.
func (r Reached) Text(taskName string) string {
	wanted := "where %s is wanted"
	if r.Missed() {
		wanted = "which clearly misses the wanted %s"
	}
	return fmt.Sprintf("recall of %s: %s of %s (%.1f to %.1f), "+wanted+"; false alarms: %s",
		plain.Text(r.Class), percent(r.Recall), plural.Count(r.Count, unit(taskName)), 100*r.Low, 100*r.High, confidence.Percent(r.Wanted), r.Alarms(taskName))
}

// Alarms says how many false alarms a model for some task has given.
func (r Reached) Alarms(taskName string) string {
	switch {
	case r.FalseAlarms == nil:
		return "not known, since all images have that class"
	case taskName == target.Boxes:
		return figure(taskName, FalseAlarms, *r.FalseAlarms) + " per image"
	}
	return percent(*r.FalseAlarms) + " of the other images"
}
