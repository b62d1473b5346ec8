package source

import (
	"fmt"
	"slices"
	"strings"

	"pupil/internal/base/plural"
	"pupil/internal/data/imagefile"
	"pupil/internal/data/spelling"
)

// joined adds the other parts' images and classes to the first.
func joined(parts []*Source) *Source {
	s := parts[0]
	if len(parts) == 1 {
		return s
	}
	classes, number, splits := slices.Clone(s.Classes), spelling.Labels(s.Classes), []string{s.Split}
	for _, part := range parts[1:] {
		for _, class := range part.Classes {
			if _, ok := number[spelling.Class(class)]; !ok {
				number[spelling.Class(class)], classes = len(classes), append(classes, class)
			}
		}
		part.relabel(classes)
		s.Images, s.Refused, splits = append(s.Images, part.Images...), append(s.Refused, part.Refused...), append(splits, part.Split)
	}
	s.Classes, s.Split, s.joined = classes, "", parts[1:]
	s.Notes = append(s.Notes, fmt.Sprintf("the splits %s are read together", some(splits)))
	return s
}

// everyImage gives a source all images of the tree, in its order. Those that the layout has left out have no label.
func (c *contents) everyImage(s *Source) {
	labels, refused := make(map[string]Image, len(s.Images)), map[string]bool{}
	for _, m := range s.Images {
		labels[m.Origin] = m
	}
	s.Images = make([]Image, 0, len(labels))
	for i := 0; i < len(c.raw); i++ {
		origin := c.tree.origin(c.full[i])
		m, ok := labels[origin]
		if !ok {
			m.Label, refused[origin] = -1, true
		}
		image := Image{Name: c.full[i], Label: m.Label, Target: m.Target, Predicted: m.Predicted, path: m.path}
		image.Origin, image.Stamp, image.Read = c.tree.origin(c.raw[i]), c.stamp(i), shown(c.tree, c.raw[i])
		if m.more > 0 {
			image.Run = &Run{Paths: c.raw[i+1:][:m.more], tree: c.tree}
		}
		s.Images, i = append(s.Images, image), i+m.more
	}
	for i, note := range s.Notes {
		if rest, ok := strings.CutPrefix(note, "left out: "); ok {
			s.Notes[i] = "read without labels: " + rest
		}
	}
	taken := func(r imagefile.Refusal) bool { return refused[r.Origin] }
	if at := slices.IndexFunc(s.Refused, taken); at >= 0 {
		first, before := s.Refused[at], len(s.Refused)
		s.Refused = slices.DeleteFunc(s.Refused, taken)
		s.Notes = append(s.Notes, fmt.Sprintf("read without labels: %s, such as %s: %s", plural.Count(before-len(s.Refused), "image"), first.Origin, first.Reason))
	}
}
