package labelfile

import (
	"slices"
	"strings"
)

// predicted reports whether pupil predict has written the table, for classes or tags.
func (s *sheet) predicted() bool {
	return cell(s.header, 0) == "name" && slices.ContainsFunc(s.header, func(h string) bool { return h == "probability" || strings.HasPrefix(h, "score_") })
}

// answers returns the column that has a model's answers, as Fold has it, if pupil predict or pupil identify has written the table or its JSON. Else it is "".
func (s *sheet) answers() string {
	has := func(headers ...string) bool {
		return !slices.ContainsFunc(headers, func(h string) bool { return !slices.Contains(s.header, h) })
	}
	switch {
	case has("name", "tags") && slices.ContainsFunc(s.header, func(h string) bool { return strings.HasPrefix(h, "scores.") }):
		return "tags"
	case has("name", "value", "range"):
		return "value"
	case s.predicted(), has("novelty"), has("name", "identity", "cosine"):
		return Fold(cell(s.header, 1))
	}
	return ""
}
