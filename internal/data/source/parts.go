package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/assisted"
	"pupil/internal/data/assume"
	"pupil/internal/data/splitname"
	"pupil/storage/location"
)

// OpenParts opens a place with all its splits, in the order train, val, test. A place without splits is one part, whose Split is "". Unlike
// Open it looks through folders that only wrap the data, and returns ErrNotClasses for folders that are unlikely to be classes.
// Notes, other files and refusals that concern the whole place are those of the first part. Each part must be closed.
func OpenParts(ctx context.Context, place string, o Options) ([]*Source, error) {
	o.divide = true
	return openPlace(ctx, place, o)
}

func openPlace(ctx context.Context, place string, o Options) (_ []*Source, err error) {
	if o.assume, err = assume.Parse(o.Assume); err != nil {
		return nil, fmt.Errorf("--assume: %w", err)
	}
	if slices.Contains([]string{Folders, Subfolders, Names, None}, o.Labels) {
		o.from, o.Labels = o.Labels, ""
	}
	if o.Brief { // the studio's record is about single images; markAssisted reports one that cannot be read
		record, _ := assisted.Of(place)
		o.Brief = o.All && o.Loose && len(record) == 0
	}
	tags := o.Classes
	switch kind := o.kind(); {
	case kind.ByClass:
		o.Task, o.anyTask = "", o.Task == ""
	case kind.Foreign:
		return openForeign(ctx, place, o)
	case !kind.Located:
		o.Classes = nil // the layouts find their own
	}
	parts, err := fromPlace(ctx, place, o)
	if err != nil {
		return nil, fmt.Errorf("import %s: %w", location.Redact(place), err)
	}
	parts[0].Tables.place = place
	if len(parts) == 1 && o.divide && o.from != None {
		parts[0].dropOtherSplits(o)
		parts = parts[0].divided(o.Named && parts[0].kind().Located)
	}
	if o.from == None && (o.keep == "" || parts[0].Task != o.keep) {
		parts[0].dropLabels()
	}
	dropUnlabelledClasses(parts, o)
	if o.kind().Located {
		shareTask(parts, o)
	} else if !o.kind().ByClass {
		if err := retarget(ctx, parts, o, tags); err != nil {
			return nil, closeAll(parts, fmt.Errorf("import %s: %w", location.Redact(place), err))
		}
	} else if s := parts[0]; strings.HasPrefix(s.Layout, layoutFolders) && !o.All {
		s.hintAtCopies(ctx)
	}
	if err := checkPlausible(ctx, parts, o); err != nil {
		return nil, closeAll(parts, fmt.Errorf("import %s: %w", location.Redact(place), err))
	}
	for _, s := range parts {
		if o.Scored {
			if err := s.markAssisted(ctx, place); err != nil {
				return nil, closeAll(parts, err)
			}
		}
		s.settlePredicted(o)
	}
	if o.All {
		s := joined(parts)
		if s.files != nil {
			s.files.everyImage(s)
		}
		parts, s.files = []*Source{s}, nil
	}
	for _, s := range parts {
		if s.Layout != layoutPacked {
			s.convert()
		}
	}
	return parts, nil
}

// openForeign finds the images for a task that reads its labels itself. Those that are packed for the task keep their targets.
func openForeign(ctx context.Context, place string, o Options) ([]*Source, error) {
	task := o.Task
	if o.Task, o.Labels = "", o.from; o.from != None {
		return nil, fmt.Errorf("the task %.40q is not classes, tags, number, masks or boxes", task)
	}
	o.keep = task
	parts, err := openPlace(ctx, place, o)
	for _, s := range parts {
		s.Task = task
	}
	return parts, err
}

// closeAll closes the parts after an error.
func closeAll(parts []*Source, err error) error {
	for _, s := range parts {
		err = errors.Join(err, s.Close())
	}
	return err
}

// fromSplits opens splits that are files, or folders of archives.
func fromSplits(ctx context.Context, splits []Split, o Options) (parts []*Source, err error) {
	o.divide = false
	for _, split := range splits {
		part, err := fromPlace(ctx, split.Place, o)
		if err != nil {
			return nil, closeAll(parts, fmt.Errorf("%s: %w", split.Name, err))
		}
		part[0].Split, parts = split.Name, append(parts, part[0])
	}
	return parts, nil
}

// divided splits a source as its labels say. Images without a split are used for training. If only the other splits have labels, all
// are, unless the training images need none.
func (s *Source) divided(named bool) []*Source {
	of := func(m Image) string { return cmp.Or(m.split, splitname.Train) }
	labelled := func(m Image) bool {
		return named || m.Label >= 0 || m.Target != "" || len(s.Classes) == 0 && s.kind().ByClass
	}
	if !slices.ContainsFunc(s.Images, func(m Image) bool { return of(m) == splitname.Train && labelled(m) }) ||
		!slices.ContainsFunc(s.Images, func(m Image) bool { return of(m) != splitname.Train }) {
		return []*Source{s}
	}
	var parts []*Source
	all, classes := s.Images, s.Classes
	for _, split := range splitNames {
		part := s
		if split != splitname.Train {
			part = &Source{Place: s.Place, Layout: s.Layout}
		}
		part.Split, part.Images, part.Classes = split, nil, nil
		if s.kind().Located {
			part.Task, part.Classes = s.Task, classes
		}
		for _, m := range all {
			if of(m) == split {
				part.Images = append(part.Images, m)
				if m.Label >= 0 {
					part.Classes = classes
				}
			}
		}
		if len(part.Images) > 0 {
			parts = append(parts, part)
		}
	}
	return parts
}

// dropOtherSplits leaves out the splits besides train, val and test. If there is no train, they take its place.
func (s *Source) dropOtherSplits(o Options) {
	other := func(m Image) bool { return m.split != "" && !slices.Contains(splitNames, m.split) }
	trains := slices.ContainsFunc(s.Images, func(m Image) bool { return m.split == splitname.Train })
	var names []string
	for i, m := range s.Images {
		switch {
		case !other(m):
		case trains && !o.All:
			names = append(names, m.split)
		default:
			s.Images[i].split = ""
		}
	}
	if len(names) == 0 {
		return
	}
	s.Images, s.Notes = slices.DeleteFunc(s.Images, other), append(s.Notes, otherSplits(plural.Count(len(names), "image"), names))
	if len(o.Classes) == 0 && !s.kind().Located { // some classes may have had no other images
		used := map[string]bool{}
		for _, m := range s.Images {
			if m.Label >= 0 {
				used[s.Classes[m.Label]] = true
			}
		}
		s.relabel(slices.DeleteFunc(slices.Clone(s.Classes), func(class string) bool { return !used[class] }))
	}
}

// otherSplits is the note about what is in splits of other names.
func otherSplits(what string, names []string) string {
	return fmt.Sprintf("left out: %s of %s; only the splits train, val and test are read, so rename any other that you need", what, some(distinct(names)))
}

func distinct(names []string) []string {
	met := map[string]bool{}
	for _, name := range names {
		met[name] = true
	}
	return slices.Sorted(maps.Keys(met))
}

// some lists the first of many names.
func some(names []string) string {
	const most = 4
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most-1], ", "), len(names)-most+1)
}
