package source

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pupil/internal/plain"
	"pupil/internal/plural"
	"pupil/storage/location"
)

// OpenParts opens a place with all its splits, in the order train, val, test. A place without splits is one part, whose Split is "". Unlike
// Open it looks through folders that only wrap the data, and returns ErrNotClasses for folders that are unlikely to be classes.
// Notes, other files and refusals that concern the whole place are those of the first part. Each part must be closed.
func OpenParts(ctx context.Context, place string, o Options) ([]*Source, error) {
	o.divide = true
	return openPlace(ctx, place, o)
}

func openPlace(ctx context.Context, place string, o Options) ([]*Source, error) {
	if slices.Contains([]string{Folders, Subfolders, Names, None}, o.Labels) {
		o.from, o.Labels = o.Labels, ""
	}
	parts, err := fromPlace(ctx, place, o)
	if err != nil {
		return nil, fmt.Errorf("import %s: %w", location.Redact(place), err)
	}
	if len(parts) == 1 && o.divide && o.from != None {
		parts = parts[0].divided()
	}
	if o.from == None {
		parts[0].relabel(nil)
	}
	dropUnlabelledClasses(parts, o)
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

// divided is a source in the splits that its labels give. Pictures without one are trained on.
func (s *Source) divided() []*Source {
	of := func(m Image) string { return cmp.Or(m.split, SplitTrain) }
	if !slices.ContainsFunc(s.Images, func(m Image) bool { return of(m) == SplitTrain && (m.Label >= 0 || len(s.Classes) == 0) }) ||
		!slices.ContainsFunc(s.Images, func(m Image) bool { return of(m) != SplitTrain }) {
		return []*Source{s}
	}
	var parts []*Source
	all, classes := s.Images, s.Classes
	for _, split := range splitNames {
		part := s
		if split != SplitTrain {
			part = &Source{Place: s.Place, Layout: s.Layout}
		}
		part.Split, part.Images, part.Classes = split, nil, nil
		for _, m := range all {
			if of(m) == split {
				if part.Images = append(part.Images, m); m.Label >= 0 {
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

// Census says how many pictures each class has: the first and the last few of many.
func Census(classes []string, counts []int, unlabelled int) string {
	const first, last = 6, 3
	total := unlabelled
	var listed []string
	for i, n := range counts {
		switch total += n; {
		case i < first || i >= len(counts)-last || len(counts) == first+last+1:
			listed = append(listed, fmt.Sprintf("%.60s (%d)", plain.Text(classes[i]), n))
		case i == first:
			listed = append(listed, "...")
		}
	}
	if len(counts) == 0 {
		return plural.Count(total, "image") + " without labels"
	}
	if unlabelled > 0 {
		listed = append(listed, fmt.Sprintf("and %d without a label", unlabelled))
	}
	return fmt.Sprintf("%s in %s: %s", plural.Count(total, "image"), plural.Count(len(counts), "class"), strings.Join(listed, ", "))
}

// some lists the first of many names.
func some(names []string) string {
	const most = 4
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most-1], ", "), len(names)-most+1)
}
