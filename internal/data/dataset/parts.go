package dataset

import (
	"errors"
	"slices"

	"pupil/internal/base/plain"
	"pupil/internal/data/census"
	"pupil/internal/data/target"
)

// Parts are the splits of a place, in the order train, val, test; a place without splits is one part. The first has the notes and other
// files that concern the whole place.
type Parts []*Source

// Close closes all parts.
func (p Parts) Close() (err error) {
	for _, s := range p {
		err = errors.Join(err, s.Close())
	}
	return err
}

// Describe says what was understood: a line for the layout, one with the classes of each part, and the notes.
func (p Parts) Describe() []string {
	lines := []string{"layout: " + plain.Text(p[0].Layout)}
	for _, s := range p {
		line := s.Census()
		if s.Split != "" {
			line = s.Split + ": " + line
		}
		if s.Layout != p[0].Layout && slices.ContainsFunc(s.Images, func(m Image) bool { return m.Label >= 0 || m.Target != "" }) {
			line += "; " + plain.Text(s.Layout)
		}
		lines = append(lines, "  "+line)
	}
	for _, s := range p {
		for _, note := range s.Notes {
			if note = "note: " + plain.Short(plain.Line(note)); len(p) == 1 || !slices.Contains(lines, note) {
				lines = append(lines, note)
			}
		}
	}
	return lines
}

// Census says how many images each class has: the first and the last few of many. For other tasks it summarises the targets.
func (s *Source) Census() string {
	if !target.KindOf(s.Task).ByClass {
		targets := make([]string, 0, len(s.Images))
		for m := range s.All {
			targets = append(targets, m.Target)
		}
		return census.Targets(s.Task, s.Classes, targets)
	}
	counts := make([]int, len(s.Classes)+1)
	for m := range s.All {
		if m.Label < len(s.Classes) { // Import reports the others
			counts[m.Label+1]++
		}
	}
	return census.Classes(s.Classes, counts[1:], counts[0])
}
