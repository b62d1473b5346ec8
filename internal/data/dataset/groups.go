package dataset

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/base/subset"
	"pupil/internal/data/grouping"
	"pupil/internal/data/source"
	"pupil/internal/data/video"
)

// FindGroups sets each image's Group. The rule is a column of a table, or a regular expression on the path below the place, whose first parentheses match
// the group. The table is the file of Options.Labels, or lies among the images or beside their folder.
func (p Parts) FindGroups(ctx context.Context, rule string, o source.Options) error {
	if p[0].Groups == rule { // they are packed with theirs
		return nil
	}
	paths, files := p.files()
	groups, err := p[0].tables.Groups(ctx, paths, rule, o.Labels, o.Columns)
	if err != nil {
		return err
	}
	p.setGroups(rule, subset.Pick(groups, files))
	return nil
}

// NoGroups is the rule that declines groups.
const NoGroups = "none"

// UseGroups gives the images their groups by a rule of FindGroups, or none with NoGroups, or with "" those of DetectGroups.
func (p Parts) UseGroups(ctx context.Context, rule string, o source.Options, say func(string)) error {
	switch rule {
	case NoGroups:
		p.Ungroup()
	case "":
		p.DetectGroups(ctx, o, say)
	default:
		if err := p.FindGroups(ctx, rule, o); err != nil {
			return fmt.Errorf("--groups: %w", err)
		}
	}
	return nil
}

// Ungroup takes their groups from the images.
func (p Parts) Ungroup() {
	for _, s := range p {
		for i := range s.Images {
			s.Images[i].Group = ""
		}
	}
}

// DetectGroups is FindGroups for a column or a part of the paths that plainly names patients, days or the like. It says what it has found, and returns the
// rule, or "" if there is none. Packed images keep theirs.
func (p Parts) DetectGroups(ctx context.Context, o source.Options, say func(string)) string {
	if p[0].Groups != "" {
		return p[0].Groups
	}
	paths, files := p.files()
	for found, err := range p[0].tables.LikelyGroups(ctx, paths, o.Labels, o.Columns) {
		if err != nil {
			say(fmt.Sprintf("note: groups are not looked for in %v", err))
			continue
		}
		if groups := subset.Pick(found.Groups, files); !p[0].labelledBy(found.Rule, groups) {
			p.setGroups(found.Rule, groups)
			named := slices.DeleteFunc(groups, func(group string) bool { return group == "" })
			say(fmt.Sprintf("note: by %s, %s are in %d groups, each of which is either learned or held out (--groups none declines)",
				found.Where, plural.Count(len(named), "image"), len(subset.Without(named, nil))))
			return found.Rule
		}
	}
	return ""
}

// labelledBy reports whether some groups, which begin with those of the source's images, are its labels or coarser than these. None could then be held out.
func (s *Source) labelledBy(column string, groups []string) bool {
	if strings.Contains(s.Layout, fmt.Sprintf("%.40q", column)) {
		return true
	}
	single, classes := 0, 0
	for _, members := range subset.ByClass(mapped(s.Images, func(m Image) int { return m.Label }), len(s.Classes)) {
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
func (p Parts) setGroups(rule string, groups []string) {
	for _, s := range p {
		for i := range s.Images {
			s.Images[i].Group = groups[i]
		}
		s.Groups, groups = rule, groups[len(s.Images):]
	}
}

// files returns the paths of the images' files, and the index of each image's. The frames of a clip share one.
func (p Parts) files() (paths []string, of []int) {
	for _, s := range p {
		for _, m := range s.Images {
			if m.path == "" && m.Label >= 0 {
				m.path = path.Join(s.Classes[m.Label], m.Name)
			}
			if file := video.Clip(cmp.Or(m.path, m.Name)); len(paths) == 0 || paths[len(paths)-1] != file {
				paths = append(paths, file)
			}
			of = append(of, len(paths)-1)
		}
	}
	return paths, of
}

// Grouped reports whether any image has a Group.
func (s *Source) Grouped() bool {
	return slices.ContainsFunc(s.Images, func(m Image) bool { return m.Group != "" })
}

// Groups returns each image's Sample.Group by its number, or nil if none has one.
func (d *Dataset) Groups(ctx context.Context) (groups []string, err error) {
	number := 0
	err = d.each(ctx, func(e entry) {
		if e.Group != "" && groups == nil {
			groups = make([]string, d.manifest.Count)
		}
		if e.Group != "" {
			groups[number] = e.Group
		}
		number++
	})
	return groups, err
}

// GroupsBy is Groups for a rule, which may be another than the images were packed with. It returns nil if their names do not tell their groups by that.
func (d *Dataset) GroupsBy(ctx context.Context, rule string) ([]string, error) {
	if rule == "" || rule == d.manifest.Groups {
		return d.Groups(ctx)
	}
	var names []string
	err := d.each(ctx, func(e entry) { names = append(names, e.Name) })
	groups, _ := source.MatchGroups(names, rule) // The rule may be a column.
	return groups, err
}

// Shared counts the images of another dataset whose groups also have images in this one.
func (d *Dataset) Shared(ctx context.Context, other *Dataset) (images int, err error) {
	own := map[string]bool{}
	if err := d.each(ctx, func(e entry) { own[e.Group] = e.Group != "" }); err != nil {
		return 0, err
	}
	err = other.each(ctx, func(e entry) {
		if own[e.Group] {
			images++
		}
	})
	return images, err
}

// heldGroups is Survey.held for images with groups. Unlike a series, a group stays whole across classes.
func (s *Source) heldGroups(v *Survey, share float64) map[[32]byte]bool {
	joined, first := subset.Partition(subset.All(len(s.Images))), map[[32]byte]int{}
	grouping.Join(joined, func(i int) string { return s.Images[i].Group })
	grouping.Join(joined, v.Sum)
	for i, anchor := range video.Anchors(len(s.Images), s.nameAndLabel) {
		joined.Join(i, anchor)
		first[v.sums[i]] = i
	}
	for _, series := range slices.Concat(v.groups...) {
		for _, i := range series {
			joined.Join(i, series[0])
		}
	}
	parts, strata := joined.Parts(subset.Where(len(s.Images), func(i int) bool { return v.Sum(i) != "" && first[v.sums[i]] == i })), s.strata()
	units := mapped(parts, func(part []int) grouping.Unit {
		return grouping.Unit{Strata: mapped(part, func(i int) int { return strata[i] + 1 }), Key: slices.Min(mapped(part, v.Sum)), Stays: v.knows(part)}
	})
	out := map[[32]byte]bool{}
	for u, held := range grouping.HoldOut(units, share, !v.stratified) {
		for _, i := range parts[u] {
			out[v.sums[i]] = held
		}
	}
	return out
}
