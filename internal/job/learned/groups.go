package learned

import (
	"context"

	"pupil/internal/data/dataset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/source"
	"pupil/internal/model"
)

// Groups are the patients, parts or days that a model has learned. Only its run's packed images name them, so that a model which is handed on names nobody.
// A head, and a student that has left its run, have only their marks.
type Groups struct {
	datasets []*dataset.Dataset
	marks    []*grouping.Marks
}

// GroupsOf returns those of a model and a head, which may be nil.
func GroupsOf(ctx context.Context, m *model.Model, h *model.Head) (g Groups, err error) {
	if h != nil && h.Groups != nil {
		g.marks = append(g.marks, h.Groups)
	}
	if m.Config.Provenance == nil || m.Folder == nil {
		return g, nil
	}
	if g.datasets, err = OwnImages(ctx, m.Folder); g.datasets != nil || err != nil {
		return g, err
	}
	history, err := HistoryOf(ctx, m)
	g.marks = append(g.marks, history.Groups...)
	return g, err
}

// Rule is the one that gave the images that it has learned last their groups; "": they have none.
func (g Groups) Rule() string {
	switch {
	case g.marks != nil:
		return g.marks[0].Rule
	case g.datasets != nil:
		return g.datasets[0].Manifest().Groups
	}
	return ""
}

// Remember adds the groups by a rule, which may be another than their own, to a memory. It reports whether it knows any by that rule.
func (g Groups) Remember(ctx context.Context, y *model.Memory, rule string) (known bool, err error) {
	for _, marks := range g.marks {
		if rule == "" || rule == marks.Rule {
			y.AddGroups(marks.Has)
			known = true
		}
	}
	named := map[string]bool{}
	for _, d := range g.datasets {
		var groups []string
		if rule == "" || rule == d.Manifest().Groups {
			groups, err = d.Groups(ctx)
		} else if groups, err = d.Names(ctx); err == nil {
			groups, _ = source.MatchGroups(groups, rule) // The rule may be a column.
		}
		if err != nil {
			return false, err
		}
		for _, group := range groups {
			named[group] = true
		}
	}
	y.AddGroups(func(group string) bool { return named[group] })
	return known || len(named) > 0, nil
}
