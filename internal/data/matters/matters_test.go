package matters_test

import (
	"encoding/json"
	"strings"
	"testing"

	"pupil/internal/data/matters"
)

func TestText(t *testing.T) {
	for text, want := range map[string]string{
		"":                   "",
		"none":               "",
		"size":               "size",
		" Color, EDGES,":     "edges,colour",
		"size,size,colour":   "size,colour",
		"orientation,colour": "orientation,colour",
		"edge":               "did you mean edges?",
		"size,weight":        `"weight" is not a property that can matter; choose among orientation, size, edges, colour, or none`,
	} {
		var s matters.Set
		if err := s.Set(text); err == nil && s.String() != want || err != nil && (want == "" || !strings.HasSuffix(err.Error(), want)) {
			t.Errorf("%q: %q, %v; want %q", text, s, err, want)
		}
	}
}

func TestJSON(t *testing.T) {
	for s := range 2 * matters.Colour {
		back := matters.Edges
		data, err := json.Marshal(s)
		if err != nil || json.Unmarshal(data, &back) != nil || back != s {
			t.Errorf("%q became %s, and then %q: %v", s, data, back, err)
		}
	}
}

func TestClause(t *testing.T) {
	for s, want := range map[matters.Set]string{
		matters.Size: "size matters", matters.Edges: "edges matter", matters.Orientation | matters.Size | matters.Colour: "orientation, size and colour matter",
	} {
		if got := s.Clause(); got != want {
			t.Errorf("%q; want %q", got, want)
		}
	}
}
