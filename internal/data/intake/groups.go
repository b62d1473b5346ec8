package intake

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/charset"
	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/dataset"
	"pupil/internal/data/framename"
	"pupil/internal/data/source"
)

// FindGroups sets each image's Group. The rule is a column of a table, or a regular expression on the path below the place, whose first parentheses match
// the group. The table is the file of Options.Labels, or lies among the images or beside their folder.
func FindGroups(ctx context.Context, p dataset.Parts, rule string, o source.Options) error {
	if p[0].Groups == rule { // they are packed with theirs
		return nil
	}
	paths, files := filesOf(p)
	groups, err := tablesOf(p).Groups(ctx, paths, rule, o.Labels, o.Columns)
	if err != nil {
		return err
	}
	setGroups(p, rule, subset.Pick(groups, files))
	return nil
}

// NoGroups is the rule that declines groups.
const NoGroups = "none"

// UseGroups gives the images their groups by a rule of FindGroups, or none with NoGroups, or with "" those of DetectGroups. It says what it has found.
func UseGroups(ctx context.Context, p dataset.Parts, rule string, o source.Options, say func(string)) error {
	switch rule {
	case NoGroups:
		p.Ungroup()
	case "":
		_, err := DetectGroups(ctx, p, o, say)
		return err
	default:
		if err := FindGroups(ctx, p, rule, o); err != nil {
			return fmt.Errorf("--groups: %w", err)
		}
		say(fmt.Sprintf("note: by --groups %.80s, %s", rule, countGroups(p)))
	}
	return nil
}

// DetectGroups is FindGroups for a column or a part of the paths that plainly names patients, days or the like. It says what it has found, and returns the
// rule, or "" if there is none. Packed images keep theirs. It fails if a table has groups that cannot be read.
func DetectGroups(ctx context.Context, p dataset.Parts, o source.Options, say func(string)) (string, error) {
	const unreadable = "groups in %w"
	if p[0].Groups != "" {
		return p[0].Groups, nil
	}
	paths, files := filesOf(p)
	for found, err := range tablesOf(p).LikelyGroups(ctx, paths, o.Labels, o.Columns) {
		if errors.Is(err, charset.ErrEncoding) {
			return "", fmt.Errorf(unreadable, err)
		} else if err != nil {
			say(fmt.Sprintf("note: groups are not looked for in %v", err))
			continue
		}
		groups := subset.Pick(found.Groups, files)
		if labelledBy(p[0], found.Rule, groups) {
			continue
		} else if found.Unreadable != nil {
			return "", fmt.Errorf(unreadable, found.Unreadable)
		}
		setGroups(p, found.Rule, groups)
		say(fmt.Sprintf("note: by %s, %s, each of which is either learned or held out (--groups none declines)", found.Where, countGroups(p)))
		return found.Rule, nil
	}
	return "", nil
}

// countGroups says how many images are in how many groups.
func countGroups(p dataset.Parts) string {
	images, groups := 0, map[string]bool{}
	for _, s := range p {
		for m := range s.All {
			if m.Group != "" {
				images, groups[m.Group] = images+1, true
			}
		}
	}
	return fmt.Sprintf("%s %s in %s", plural.Count(images, "image"), plural.Word(images, "is", "are"), plural.Count(len(groups), "group"))
}

// labelledBy reports whether some groups, which begin with those of the source's images, are its labels or coarser than these. None could then be held out.
func labelledBy(s *dataset.Source, column string, groups []string) bool {
	if strings.Contains(s.Layout, fmt.Sprintf("%.40q", column)) {
		return true
	}
	single, classes, labels := 0, 0, make([]int, 0, len(groups))
	for m := range s.All {
		labels = append(labels, m.Label)
	}
	for _, members := range subset.ByClass(labels, len(s.Classes)) {
		if len(members) < 2 {
			continue
		}
		if classes++; groups[members[0]] != "" && len(subset.Without(subset.Pick(groups, members), nil)) == 1 {
			single++
		}
	}
	return 2*single > classes
}

// setGroups gives the images of all parts their groups, in their order.
func setGroups(p dataset.Parts, rule string, groups []string) {
	for _, s := range p {
		s.Images = slices.Collect(s.All) // the images of a run may differ in their groups
		for i := range s.Images {
			s.Images[i].Group = groups[i]
		}
		s.Groups, groups = rule, groups[len(s.Images):]
	}
}

// filesOf returns the paths of the images' files, and the index of each image's. The frames of a clip share one.
func filesOf(p dataset.Parts) (paths []string, of []int) {
	for _, s := range p {
		for m := range s.All {
			if m.Path == "" && m.Label >= 0 {
				m.Path = path.Join(s.Classes[m.Label], m.Name)
			}
			if file := framename.Clip(cmp.Or(m.Path, m.Name)); len(paths) == 0 || paths[len(paths)-1] != file {
				paths = append(paths, file)
			}
			of = append(of, len(paths)-1)
		}
	}
	return paths, of
}

// tablesOf says where the tables about some images may be.
func tablesOf(p dataset.Parts) source.Tables {
	if found, ok := p[0].Found.(*source.Source); ok {
		return found.Tables
	}
	return source.Tables{}
}
