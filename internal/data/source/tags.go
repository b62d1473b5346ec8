package source

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/classname"
	"pupil/internal/data/labelfile"
	"pupil/internal/data/spelling"
	"pupil/internal/data/target"
	"pupil/storage"
)

// nameTags gives all parts one list of tags: the given one, or else the table's columns, or else all that occur.
func nameTags(parts []*Source, given []string) error {
	s := parts[0]
	taggings, uses, err := decodeTags(parts)
	if err != nil {
		return err
	}
	names := map[string]string{} // by the tags in the targets; "" drops one
	for _, tag := range slices.Concat(uses, s.columns) {
		names[tag] = tag
	}
	if len(names) > labelfile.MaxTags {
		return labelfile.ErrManyTags
	}
	if s.typed {
		t := &labelfile.Table{Classes: slices.Clone(uses)}
		s.Notes = append(s.Notes, mergeSpellings(t, Options{Task: target.Tags, Classes: given})...)
		for i, tag := range uses {
			names[tag] = t.Classes[i]
		}
	}
	tags := slices.Clone(s.columns)
	known := spelling.Labels(tags)
	for _, tag := range tableClasses(slices.Collect(maps.Values(names))) {
		if _, ok := known[tag]; !ok {
			tags = append(tags, tag)
		}
	}
	var open []string // given tags that the labels cannot speak of
	if len(given) > 0 {
		tags, open = given, s.keepTags(given, names)
	}
	for _, tag := range tags {
		if strings.Contains(tag, "/") || storage.ValidateKey(tag) != nil {
			return fmt.Errorf("the tag %.80q is not a valid folder name, as a tag must be; rename it", tag)
		}
	}
	renamed := make(map[string]string, len(taggings))
	for old, t := range taggings {
		renamed[old] = rename(t, names, open).Encode()
	}
	for _, part := range parts {
		part.Classes = tags
		for i, m := range part.Images {
			part.Images[i].Target = renamed[m.Target]
		}
	}
	return nil
}

// decodeTags decodes the distinct targets, and lists a tag once for each image that has it.
func decodeTags(parts []*Source) (taggings map[string]target.Tagging, uses []string, err error) {
	taggings = map[string]target.Tagging{}
	open := map[string]bool{}
	for _, s := range parts {
		for _, m := range s.Images {
			t, known := taggings[m.Target]
			if !known && m.Target != "" {
				if t, err = target.DecodeTags(m.Target); err != nil {
					return nil, nil, fmt.Errorf("%s: %w", m.Origin, err)
				}
				taggings[m.Target] = t
				for _, tag := range t.Unknown {
					open[tag] = true
				}
			}
			uses = append(uses, t.Yes...)
		}
	}
	return taggings, append(uses, slices.Sorted(maps.Keys(open))...), nil
}

// keepTags maps the names to the given tags, and notes what differs. It returns the given tags that a table of columns has no column for.
func (s *Source) keepTags(given []string, names map[string]string) (open []string) {
	number, found := spelling.Labels(given), map[int]bool{}
	var others, absent []string
	for tag, name := range names {
		at, ok := number[spelling.Class(name)]
		if n, err := strconv.Atoi(name); !ok && err == nil && n >= 0 && n < len(given) {
			at, ok = n, true // tags are named in the order of their numbers
		}
		if names[tag] = ""; ok {
			names[tag], found[at] = given[at], true
		} else {
			others = append(others, name)
		}
	}
	for i, tag := range given {
		if !found[i] && len(names) > 0 {
			absent = append(absent, tag)
		}
	}
	if others != nil {
		s.Notes = append(s.Notes, "tags that are not among the given ones are ignored: "+some(distinct(others)))
	}
	if absent != nil {
		s.Notes = append(s.Notes, "the labels never mention "+some(absent))
	}
	if s.columns == nil {
		return nil
	}
	return absent
}

func rename(t target.Tagging, names map[string]string, open []string) (out target.Tagging) {
	has := map[string]bool{"": true}
	for _, tag := range t.Yes {
		if name := names[tag]; !has[name] {
			out.Yes, has[name] = append(out.Yes, name), true
		}
	}
	for _, tag := range t.Unknown {
		if !has[names[tag]] {
			out.Unknown = append(out.Unknown, names[tag])
		}
	}
	out.Unknown = append(out.Unknown, open...)
	return out
}

// settleUntagged decides whether the images without a tag have none, or have not been looked at, and says so.
func settleUntagged(parts []*Source, o Options) {
	none, blank, others := target.Tagging{}.Encode(), 0, 0
	for _, s := range parts {
		for _, m := range s.Images {
			if m.blank {
				blank++
			} else if m.Target != "" {
				others++
			}
		}
	}
	sidecars := parts[0].Layout == layoutKeywords // which photo managers write for every photo
	empty := o.assume.Empty || !sidecars && o.assume.BlankIsEmpty(blank, others)
	for _, s := range parts {
		tagged := s.Layout != layoutPacked && slices.ContainsFunc(s.Images, func(m Image) bool { return m.Target != "" })
		for i, m := range s.Images {
			aside := slices.ContainsFunc(strings.Split(path.Dir(m.path), "/"), classname.Unlabelled)
			if m.blank && !empty {
				s.Images[i].Target = ""
			} else if m.Target == "" && o.assume.Empty && tagged && !aside {
				s.Images[i].Target = none
			}
		}
	}
	what := plural.Count(blank, "image") + plural.Word(blank, " has", " have") + " a row without tags"
	if sidecars {
		what = plural.Count(blank, "image") + plural.Word(blank, " has", " have") + " a sidecar without keywords"
	}
	switch s := parts[0]; {
	case blank == 0 || o.assume.Empty:
	case empty:
		s.Notes = append(s.Notes, what+", which is learned as having none; if not tagged yet, pass --assume unlabelled")
	default:
		s.Notes = append(s.Notes, what+", which counts as unlabelled; to learn such images as having no tag, pass --assume empty")
	}
}

// addParents gives an image the keywords above its own, where other images have these as tags. A photo of animal|cat shows an animal.
func addParents(parts []*Source) {
	_, uses, _ := decodeTags(parts) // nameTags reports a damaged target
	tags := spelling.Labels(distinct(uses))
	for _, s := range parts {
		for i, m := range s.Images {
			if t, err := target.DecodeTags(m.Target); err == nil && m.above != nil {
				t.Yes = append(t.Yes, slices.DeleteFunc(m.above, func(parent string) bool { _, ok := tags[parent]; return !ok })...)
				s.Images[i].Target = t.Encode()
			}
		}
	}
}
