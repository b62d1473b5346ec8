package learned

import (
	"context"

	"pupil/internal/data/dataset"
	"pupil/internal/data/source"
	"pupil/internal/model"
)

// Groups are the patients, parts or days that a student has learned. Only its run's packed images know them, so that a student which is handed on
// names nobody.
type Groups struct{ datasets []*dataset.Dataset }

// GroupsOf returns those of a model. There are none unless its run's images are within reach.
func GroupsOf(ctx context.Context, m *model.Model) (g Groups, err error) {
	if m.Config.Provenance != nil {
		g.datasets, err = OwnImages(ctx, m.Folder)
	}
	return g, err
}

// Rule is the one that gave the training images their groups; "": they have none.
func (g Groups) Rule() string {
	if g.datasets == nil {
		return ""
	}
	return g.datasets[0].Manifest().Groups
}

// By returns the group of each training image by a rule, which may be another than its own. It returns nil if the images' names do not tell them.
func (g Groups) By(ctx context.Context, rule string) (all []string, err error) {
	for _, d := range g.datasets {
		var groups []string
		if rule == "" || rule == d.Manifest().Groups {
			groups, err = d.Groups(ctx)
		} else if groups, err = d.Names(ctx); err == nil {
			groups, _ = source.MatchGroups(groups, rule) // The rule may be a column.
		}
		if err != nil {
			return nil, err
		}
		all = append(all, groups...)
	}
	return all, nil
}
