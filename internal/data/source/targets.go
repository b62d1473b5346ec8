package source

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"

	"pupil/internal/data/labelfile"
	"pupil/internal/data/target"
)

// addTargets adds the images of a view with their targets. An image without one is unlabelled.
func (c *contents) addTargets(task string, of func(i int) string) {
	for i, p := range c.paths {
		c.add(i, p, -1)
		c.source.Images[len(c.source.Images)-1].Target = of(i)
	}
	c.source.Task = task
}

// tableTargets adds the images of a view with the targets in the table.
func (c *contents) tableTargets() {
	c.whole.columns, c.whole.typed = c.table.Columns, !c.table.Declared && c.table.Columns == nil
	c.addTargets(c.table.Task, func(i int) string { return c.table.Classes[c.at[i]] })
	for i, at := range c.at {
		c.source.Images[i].blank = c.table.Blank[at]
	}
}

// retarget gives all parts the task of the options. The classes that a layout has found become tags or numbers.
func retarget(ctx context.Context, parts []*Source, o Options, tags []string) error {
	if s := parts[0]; s.Layout == layoutPacked && s.Task != o.Task && (!s.kind().ByClass || len(s.Classes) > 0) {
		s.Notes = append(s.Notes, fmt.Sprintf("it is packed with %s, and keeps them; for %s, give the original images", s.kind().Plural, o.kind().Plural))
		return nil
	}
	for _, s := range parts {
		if s.Layout == layoutPacked && !s.kind().ByClass {
			s.columns = s.Classes
			continue
		}
		targets, err := s.classTargets(o.kind())
		if err != nil {
			return err
		}
		free := spellings{}
		for i := range s.Images {
			m := &s.Images[i]
			if m.Label >= 0 {
				m.Name, m.Target = path.Join(s.Classes[m.Label], m.Name), targets[m.Label]
			}
			m.Name, m.Label = free.take(-1, cmp.Or(m.path, m.Name), m.Origin), -1
		}
		if len(s.Classes) > 0 {
			s.Layout += ", read as " + o.kind().Plural
		}
		if len(s.Classes) > 0 && o.kind().MultiLabel {
			if err := s.mergeCopies(ctx, o.All); err != nil {
				return err
			}
		}
		s.Task, s.Classes = o.Task, nil
	}
	if o.kind().MultiLabel {
		settleUntagged(parts, o)
		addParents(parts)
		return nameTags(parts, tags)
	}
	return nil
}

// classTargets returns a target for each class.
func (s *Source) classTargets(kind target.Kind) ([]string, error) {
	targets, units := make([]string, len(s.Classes)), make([]string, len(s.Classes))
	for i, class := range s.Classes {
		if kind.MultiLabel {
			targets[i] = target.Tagging{Yes: slices.DeleteFunc([]string{class}, func(tag string) bool { return labelfile.TagName(tag) == "" })}.Encode()
			continue
		}
		x, unit, ok := labelfile.ParseNumber(class)
		if units[i] = unit; !ok {
			return nil, withoutLabels(fmt.Errorf("it has %s, but %.40q is not a number; give a table of numbers with --labels", s.Layout, class))
		}
		if unit != units[0] {
			return nil, fmt.Errorf("%.40q and %.40q have different units; rename one of them", s.Classes[0], class)
		}
		targets[i] = target.EncodeNumber(x)
	}
	return targets, nil
}
